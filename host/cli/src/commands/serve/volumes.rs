//! Keeps a member's data and the cluster's secret on the artifacts volume, if the deployment provides no
//! better location.

use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_os::file::sync_dir;
use inquisitor_os::private;

use super::mounts::{Mounts, real};
use crate::secret::Secret;
use crate::settings::Settings;

/// The default data directory of the container image.
pub(super) const IMAGE_DATA_DIR: &str = "/app/data";

/// The name of the host's own subfolder in the artifact folder. The other subfolders are named after tenants.
/// Tenant names cannot begin with a dot, so the names never collide.
const OWN: &str = ".inquisitor";

/// The folder name for a host that has no stable name.
const SINGLE: &str = "single";

/// The location of a member's data.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct DataPlace {
    pub(super) dir: PathBuf,
    /// Whether the data are lost with the container.
    pub(super) is_ephemeral: bool,
}

/// Chooses the data directory. This is normally the configured one. The exception is the image's default
/// directory when it is on no volume and holds no data. In that case the member uses its own folder on the
/// artifacts volume, if there is such a volume.
///
/// # Errors
/// If the member's earlier data may be in a different folder than the chosen one.
pub(super) fn data_place(
    effective: &Settings,
    image_default: &Path,
    mounts: &Mounts,
) -> anyhow::Result<DataPlace> {
    let dir = effective.data_dir.clone().context("there is no data directory")?;
    let is_default = dir == image_default;
    let is_on_volume = mounts.is_on_volume(&dir);
    let artifacts = effective.artifact_dir.as_deref().filter(|artifacts| mounts.is_on_volume(artifacts));
    if let Some(artifacts) = artifacts.filter(|_| is_default && !(is_on_volume && holds_data(&dir))) {
        let members = artifacts.join(OWN).join("members");
        let spare = members.join(folder_name(effective));
        let chosen = if is_on_volume || holds_data(&dir) { &dir } else { &spare };
        let earlier = [spare.clone(), members.join(SINGLE)].into_iter().find(|folder| holds_data(folder));
        if let Some(earlier) = earlier.filter(|earlier| earlier != chosen) {
            let chosen = chosen.display();
            let earlier = earlier.display();
            bail!(
                "this host would use {chosen}, but its earlier data are in {earlier}; move them there, or set DATA_DIR={earlier}"
            );
        }
        if *chosen == spare {
            check_hidden(effective, artifacts)?;
            return Ok(DataPlace { dir: spare, is_ephemeral: false });
        }
    }
    Ok(DataPlace { dir, is_ephemeral: !is_on_volume && (is_default || mounts.is_container) })
}

/// Keeps a new host from starting in the image's default directory if that is on no volume. A host that already has its
/// data there must start, so that it can be backed up. Any other directory is the operator's own choice.
///
/// `VOLUME` in the image would not do: the next container gets another anonymous volume, and the host would take that
/// for a lasting one and pass over the artifacts volume.
///
/// # Errors
/// If the data directory is the image's default, and is empty.
pub(super) fn refuse_new_data(effective: &Settings, image_default: &Path) -> anyhow::Result<()> {
    if effective.data_dir.as_deref() == Some(image_default) && !holds_data(image_default) {
        let dir = image_default.display();
        bail!(
            "{dir} is on no volume, so all data would be lost with the container; mount one, as with \
             `docker run -v inquisitor:{dir}`, or set DATA_DIR=/tmp/data for a trial that keeps nothing"
        );
    }
    Ok(())
}

fn holds_data(dir: &Path) -> bool {
    std::fs::read_dir(dir)
        .is_ok_and(|entries| entries.flatten().any(|entry| entry.file_name() != "lost+found"))
}

/// Returns the name of the member's data folder. A cluster member or a StatefulSet pod has a stable name, so
/// its folder gets that name. Other containers get a new name each time they are created, so they use a fixed
/// folder name.
fn folder_name(effective: &Settings) -> String {
    let ordinal = effective.pod_name.as_deref().and_then(|pod| pod.rsplit('-').next()?.parse::<u8>().ok());
    let has_lasting_name = effective.raft_peers.is_some() || ordinal.is_some();
    let name = effective.raft_node_id.as_deref().filter(|_| has_lasting_name).unwrap_or(SINGLE);
    name.replace(|character: char| !character.is_ascii_alphanumeric() && character != '-', "_")
}

/// Returns the cluster's secret from the artifacts volume, or `None` if there is no such volume. The first
/// member that looks for the secret generates it.
///
/// # Errors
/// If the secret can be neither read nor written.
pub(super) fn shared_secret(effective: &Settings) -> anyhow::Result<Option<Secret>> {
    let mounts = Mounts::of_this_process();
    let may_be_shared = |artifacts: &&Path| !mounts.is_container || mounts.is_on_volume(artifacts);
    let Some(artifacts) = effective.artifact_dir.as_deref().filter(may_be_shared) else { return Ok(None) };
    check_hidden(effective, artifacts)?;
    let folder = artifacts.join(OWN);
    let file = artifacts.join(OWN).join("cluster-secret");
    if !file.exists() {
        draw_secret(&folder, &file).with_context(|| {
            format!(
                "CLUSTER_SECRET is not set, and a secret cannot be written to {}; in Kubernetes, let the pod write to that volume \
                 with `securityContext.fsGroup: 10001`",
                file.display()
            )
        })?;
    }
    tracing::info!(
        file = %file.display(),
        "CLUSTER_SECRET is not set, so the secret comes from this file; members that do not share the file refuse each other"
    );
    Secret::read(&file).map(Some)
}

/// Atomically writes a random secret to `file`, unless another member has created the file first.
fn draw_secret(folder: &Path, file: &Path) -> std::io::Result<()> {
    private::create_folder(folder)?;
    let mut draft = private::draft_in(folder)?;
    writeln!(draft, "{}{}", uuid::Uuid::new_v4().simple(), uuid::Uuid::new_v4().simple())?;
    draft.as_file().sync_all()?;
    match draft.persist_noclobber(file) {
        Err(failure) if failure.error.kind() != ErrorKind::AlreadyExists => Err(failure.error),
        _ => sync_dir(folder),
    }
}

/// Checks that tenants cannot read the artifacts folder. They can read files beneath the substrate folder and
/// the manifest folder, so neither may contain it.
fn check_hidden(effective: &Settings, artifacts: &Path) -> anyhow::Result<()> {
    let mut readable = effective.substrate_dir.iter().chain(&effective.manifest_dir);
    match readable.find(|folder| real(artifacts).starts_with(real(folder))) {
        Some(folder) => bail!(
            "tenants can read files in {}, so the host cannot keep its own in {}; mount a volume at DATA_DIR and set CLUSTER_SECRET",
            folder.display(),
            artifacts.display()
        ),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Container(tempfile::TempDir);

    impl Container {
        fn new() -> Self {
            Self(tempfile::tempdir().unwrap())
        }

        fn path(&self, name: &str) -> PathBuf {
            real(&self.0.path().join(name))
        }

        fn settings(&self) -> Settings {
            Settings {
                data_dir: Some(self.path("data")),
                artifact_dir: Some(self.path("artifacts")),
                raft_node_id: Some("pod-0".to_owned()),
                pod_name: Some("pod-0".to_owned()),
                ..Settings::default()
            }
        }

        fn place(&self, settings: &Settings, volumes: &[&str]) -> anyhow::Result<(PathBuf, bool)> {
            let lines = volumes
                .iter()
                .map(|name| format!("2 1 8:1 / {} rw - ext4 /dev/sda rw\n", self.path(name).display()));
            let mounts =
                Mounts::parse(&format!("1 0 0:5 / / rw - overlay overlay rw\n{}", lines.collect::<String>()));
            data_place(settings, &self.path("data"), &mounts).map(|place| (place.dir, place.is_ephemeral))
        }

        fn fill(&self, name: &str) {
            std::fs::create_dir_all(self.path(name).join("blobs")).unwrap();
        }
    }

    const SPARE: &str = "artifacts/.inquisitor/members/pod-0";

    #[test]
    fn data_go_to_the_artifacts_volume_only_if_the_default_is_no_volume_and_empty() {
        let container = Container::new();
        let place = |volumes| container.place(&container.settings(), volumes).unwrap();
        assert_eq!(place(&["data", "artifacts"]), (container.path("data"), false));
        assert_eq!(place(&["artifacts"]), (container.path(SPARE), false));
        assert_eq!(place(&[]), (container.path("data"), true));
        container.fill("data");
        assert_eq!(place(&["artifacts"]), (container.path("data"), true));
    }

    #[test]
    fn a_directory_that_the_operator_names_is_used_and_reported() {
        let container = Container::new();
        let settings = Settings { data_dir: Some(container.path("mine")), ..container.settings() };
        assert_eq!(container.place(&settings, &["artifacts"]).unwrap(), (container.path("mine"), true));
    }

    #[test]
    fn a_new_host_does_not_start_on_the_images_own_file_system_unless_it_is_told_to() {
        let container = Container::new();
        let start = |settings: &Settings| refuse_new_data(settings, &container.path("data"));
        assert!(start(&container.settings()).unwrap_err().to_string().contains("is on no volume"));
        start(&Settings { data_dir: Some(container.path("trial")), ..container.settings() }).unwrap();
        container.fill("data");
        start(&container.settings()).unwrap();
    }

    #[test]
    fn earlier_data_are_never_passed_over() {
        let single = "artifacts/.inquisitor/members/single";
        for (filled, volumes) in [
            (&[SPARE][..], &["data", "artifacts"][..]),
            (&[SPARE, "data"], &["artifacts"]),
            (&[single], &["artifacts"]),
        ] {
            let container = Container::new();
            filled.iter().for_each(|folder| container.fill(folder));
            let error = container.place(&container.settings(), volumes).unwrap_err().to_string();
            assert!(error.contains("its earlier data are in"), "{error}");
        }
    }

    #[test]
    fn the_pods_of_a_deployment_follow_each_other_in_one_folder() {
        let name = Some("api-5d4f8-x2k9p".to_owned());
        assert_eq!(
            folder_name(&Settings { raft_node_id: name.clone(), pod_name: name, ..Settings::default() }),
            "single"
        );
    }

    #[test]
    fn nothing_is_kept_where_tenants_read() {
        let container = Container::new();
        let settings = Settings { substrate_dir: Some(container.path("artifacts")), ..container.settings() };
        assert!(
            container
                .place(&settings, &["artifacts"])
                .unwrap_err()
                .to_string()
                .starts_with("tenants can read")
        );
    }

    #[test]
    fn members_that_start_together_get_one_secret() {
        let container = Container::new();
        let folder = container.path(OWN);
        let file = container.path(OWN).join("secret");
        let start = || draw_secret(&folder, &file).map(|()| Secret::read(&file).unwrap()).unwrap();
        let secrets = std::thread::scope(|scope| {
            [(); 8].map(|()| scope.spawn(start)).map(|member| member.join().unwrap())
        });
        assert!(secrets.iter().all(|secret| *secret == secrets[0] && secret.expose().len() == 64));
        assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 1);
    }
}
