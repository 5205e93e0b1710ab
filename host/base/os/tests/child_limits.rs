//! The system itself stops a child at its limits. Wine does not, so these tests need a real Windows.

use std::hint::black_box;

use inquisitor_os::child::{self, Limits, Resource};

const BEHAVIOUR: &str = "INQUISITOR_TEST_BEHAVIOUR";
const LIMITS: Limits = Limits {
    cpu_seconds: 1,
    address_bytes: 4 << 30,
    writable_bytes: 256 << 20,
    open_files: 16,
    file_bytes: None,
};

#[test]
#[ignore = "child process: other tests start it"]
fn limited_child() {
    let Ok(behaviour) = std::env::var(BEHAVIOUR) else { return };
    LIMITS.apply().unwrap();
    if behaviour == "loop" {
        loop {
            std::hint::spin_loop();
        }
    }
    black_box(vec![1_u8; 512 << 20]);
}

async fn exhausted_by(behaviour: &str) -> std::io::Result<Option<Resource>> {
    let mut command = child::command(&std::env::current_exe()?);
    let ended = command
        .args(["limited_child", "--ignored", "--nocapture"])
        .env(BEHAVIOUR, behaviour)
        .output()
        .await?;
    Ok(child::exhausted(ended.status, &String::from_utf8_lossy(&ended.stderr)))
}

#[tokio::test]
async fn a_child_that_loops_runs_out_of_time() {
    assert_eq!(exhausted_by("loop").await.unwrap(), Some(Resource::Time));
}

#[cfg(not(target_os = "macos"))]
#[tokio::test]
async fn a_child_that_grows_runs_out_of_memory() {
    assert_eq!(exhausted_by("grow").await.unwrap(), Some(Resource::Memory));
}
