//! The controller of the custom resources. It is a client of both Kubernetes and the host, so members never call
//! Kubernetes.
//!
//! The controller may be killed at any moment. All that it must remember is in the resources' status, in the tags of
//! inquiries, and in the host's idempotency keys.

mod backoff;
mod conditions;
mod kubernetes;
mod manifests;
mod plugins;
mod status;
mod submission;

pub(crate) use self::kubernetes::Kubernetes;
pub(crate) use self::manifests::Manifests;
pub(crate) use self::plugins::Plugins;
