//! What `call`, `dev` and `test` share: the loader of components, and the options of a call.

use std::path::Path;

use futures::future::LocalBoxFuture;
use inquisitor_authoring::callable::{CallOptions, CallParameters, Loader};
use inquisitor_executor::catalogue::BuiltIn;
use inquisitor_runtime::{Plugin, Runtime};

use crate::args::plugin;
use crate::{host, input, print, shipped};

/// Loads files, components in registries, and the plugins that ship with this binary.
pub(super) struct Components(pub(super) Runtime);

impl Loader for Components {
    fn is_built_in(&self, name: &Path) -> bool {
        shipped::BUILT_IN.iter().flat_map(BuiltIn::names).any(|known| name.as_os_str() == known)
    }

    fn load<'a>(&'a self, component: &'a Path) -> LocalBoxFuture<'a, anyhow::Result<Plugin>> {
        Box::pin(async move {
            let Self(runtime) = self;
            let bytes = shipped::component(component).await?;
            Ok(host::compiling(runtime, &component.display().to_string(), runtime.load(&bytes)).await?)
        })
    }

    fn note(&self, line: &str) {
        print::note(line);
    }
}

/// Parses `--params` and `--step`.
pub(super) fn parameters(args: &plugin::CallOptions) -> anyhow::Result<CallParameters> {
    Ok(CallParameters {
        instrument: input::parameters("--params", &args.params)?,
        step: input::parameters("--step", &args.step)?,
    })
}

pub(super) fn options(args: &plugin::CallOptions) -> CallOptions {
    CallOptions {
        substrate: args.substrate.clone(),
        memory: args.memory.clone(),
        wall: args.wall.clone(),
        fuel: args.fuel,
        allow_http: args.allow_http.clone(),
        http_user: args.http_user.clone(),
        http_password: args.http_password.clone(),
        allow_tcp: args.allow_tcp.clone(),
        allow_udp: args.allow_udp.clone(),
        serial_ports: args.serial_port.clone(),
        tls: args.tls,
        trust: args.trust.clone(),
        allow_read: args.allow_read.clone(),
        allow_write: args.allow_write.clone(),
        seed: args.seed,
    }
}
