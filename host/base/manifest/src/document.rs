//! The three layouts of a manifest file. The manifest's fields (its body) are either at the top level, under
//! the key `manifest`, or inside a Kubernetes resource.

#![deny(dead_code, unused_variables, reason = "a field that is declared and never read would be ignored")]

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::declare::{At, Declared, Key, Shape, TextRule, ValueKind, map_of};
use crate::defaults;
use crate::path::Path;
use crate::spec::{MAX_DECLARATIONS, Manifest};

/// The `apiVersion` of a manifest that is written as a Kubernetes resource.
pub const API_VERSION: &str = "apparatus.wadelabs.io/v1";
/// The `kind` of a manifest that is written as a Kubernetes resource.
pub const RESOURCE_KIND: &str = "InquiryManifest";

/// An inquiry manifest.
#[derive(Declared)]
struct WrappedManifest {
    /// The manifest.
    manifest: Manifest,
}

/// An inquiry manifest as a Kubernetes resource.
#[derive(Declared)]
struct Resource {
    /// The API version of the resource.
    #[field(name = "apiVersion", placeholder = ApiVersion::V1)]
    api_version: ApiVersion,
    /// Kind of the resource.
    #[field(placeholder = ResourceKind::InquiryManifest)]
    kind: ResourceKind,
    /// The resource's name and labels.
    #[field(placeholder)]
    metadata: ResourceMetadata,
    /// The manifest's body.
    spec: Manifest,
}

#[derive(Declared)]
#[words(what = "version of the resource")]
enum ApiVersion {
    #[word(name = API_VERSION)]
    V1,
}

#[derive(Declared)]
#[words(what = "kind of resource")]
enum ResourceKind {
    #[word(name = RESOURCE_KIND)]
    InquiryManifest,
}

/// Name and labels of the resource.
#[derive(Default, Declared)]
struct ResourceMetadata {
    /// The manifest's id. It is also the manifest's name, unless `spec.name` is set.
    #[field(value = TextRule::Name.map(Some), placeholder)]
    name: Option<String>,
    /// Labels to search by.
    #[field(value = map_of(TextRule::Any, MAX_DECLARATIONS), default)]
    labels: BTreeMap<String, String>,
}

/// Where the manifest's body is in the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// The body is under the key `manifest`.
    Wrapped,
    /// The body is at the top level of the document.
    Bare,
    /// The body is under the key `spec` of a Kubernetes resource.
    Kubernetes,
}

impl Layout {
    pub(crate) fn of(root: At<'_>) -> Self {
        let is_wrapped = root.get(WrappedManifest::MANIFEST).is_some();
        let is_resource = root.get(Resource::API_VERSION).is_some()
            || root.get(Resource::KIND).and_then(ResourceKind::read).is_some()
            || (root.get(Resource::SPEC).is_some() && !is_wrapped);
        match (is_resource, is_wrapped) {
            (true, _) => Self::Kubernetes,
            (false, true) => Self::Wrapped,
            (false, false) => Self::Bare,
        }
    }

    pub(crate) fn spelling(self) -> Spelling {
        match self {
            Self::Wrapped | Self::Bare => Spelling::Wrapped,
            Self::Kubernetes => Spelling::Kubernetes,
        }
    }

    /// The field that holds the body.
    fn key(self) -> Option<Key> {
        match self {
            Self::Wrapped => Some(WrappedManifest::MANIFEST),
            Self::Bare => None,
            Self::Kubernetes => Some(Resource::SPEC),
        }
    }

    pub(crate) fn body(self, root: At<'_>) -> Option<At<'_>> {
        match self.key() {
            Some(key) => root.get(key),
            None => Some(root),
        }
    }

    pub(crate) fn body_path(self) -> Path<'static> {
        match self.key() {
            Some(key) => Path::Root.field(key),
            None => Path::Root,
        }
    }

    /// The shape of a whole document in this layout.
    pub(crate) fn shape(self) -> &'static Shape {
        static WRAPPED: LazyLock<Shape> = LazyLock::new(WrappedManifest::shape);
        static BARE: LazyLock<Shape> = LazyLock::new(Manifest::shape);
        static KUBERNETES: LazyLock<Shape> = LazyLock::new(Resource::shape);
        match self {
            Self::Wrapped => &WRAPPED,
            Self::Bare => &BARE,
            Self::Kubernetes => &KUBERNETES,
        }
    }

    /// Reads the manifest from a document. `digest` is the digest of the document's text. Returns `None` if
    /// the body is not an object.
    pub(crate) fn read(self, root: At<'_>, digest: &str) -> Option<Manifest> {
        let body = self.body(root).filter(|body| body.is_map())?;
        let mut resource_name = None;
        let mut manifest = match self {
            Self::Wrapped => WrappedManifest::read(root)?.manifest,
            Self::Bare => Manifest::read(root)?,
            Self::Kubernetes => {
                let Resource {
                    api_version: ApiVersion::V1,
                    kind: ResourceKind::InquiryManifest,
                    metadata: ResourceMetadata { name, labels },
                    spec: mut manifest,
                } = Resource::read(root)?;
                resource_name = name;
                manifest.metadata.labels = labels;
                defaults::fill_resource_protocol(&mut manifest, body);
                manifest
            }
        };
        defaults::fill(&mut manifest, body, resource_name, digest);
        Some(manifest)
    }
}

/// Whether a manifest is written as a plain manifest or as a Kubernetes resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Spelling {
    /// A plain manifest, whose fields are under `manifest:` or at the top level.
    Wrapped,
    /// As a resource with `apiVersion`, `kind`, `metadata` and `spec`.
    Kubernetes,
}
