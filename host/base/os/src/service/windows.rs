//! Talks to the service manager of Windows.

use std::ffi::OsString;
use std::sync::OnceLock;
use std::time::Duration;

use tokio::sync::Notify;
use windows_service::service::{
    ServiceControl, ServiceControlAccept, ServiceExitCode, ServiceState, ServiceStatus, ServiceType,
};
use windows_service::service_control_handler::{self, ServiceControlHandlerResult, ServiceStatusHandle};
use windows_service::{define_windows_service, service_dispatcher};

/// Windows ignores the name of a service that has its own process.
const NAME: &str = "inquisitor";
/// How long Windows should expect a stop to take.
const STOPS_WITHIN: Duration = Duration::from_secs(30);

/// `None` if a console has started this process.
static SERVICE: OnceLock<Option<ServiceStatusHandle>> = OnceLock::new();
/// Gets a notification when Windows asks the service to stop.
pub(crate) static STOP: Notify = Notify::const_new();

define_windows_service!(start, register);

/// Connects to the service manager, if that has started this process.
pub(super) fn connect() {
    // The call blocks for as long as the service runs, and fails at once in a console.
    let dispatcher = std::thread::Builder::new().spawn(|| {
        let _ = service_dispatcher::start(NAME, start);
        SERVICE.get_or_init(|| None);
    });
    if dispatcher.is_ok() {
        SERVICE.wait();
        report(ServiceState::Running);
    }
}

fn register(_arguments: Vec<OsString>) {
    let handle = service_control_handler::register(NAME, |control| match control {
        ServiceControl::Stop | ServiceControl::Shutdown => {
            report(ServiceState::StopPending);
            STOP.notify_one();
            ServiceControlHandlerResult::NoError
        }
        ServiceControl::Interrogate => ServiceControlHandlerResult::NoError,
        _ => ServiceControlHandlerResult::NotImplemented,
    });
    SERVICE.get_or_init(|| handle.ok());
}

/// After a failure, the process just ends. Windows then restarts the service, if it is set up to do so.
pub(super) fn note_end(has_succeeded: bool) {
    if has_succeeded {
        report(ServiceState::Stopped);
    }
}

fn report(state: ServiceState) {
    let Some(Some(service)) = SERVICE.get() else { return };
    let controls_accepted = match state {
        ServiceState::Running => ServiceControlAccept::STOP | ServiceControlAccept::SHUTDOWN,
        _ => ServiceControlAccept::empty(),
    };
    let status = ServiceStatus {
        service_type: ServiceType::OWN_PROCESS,
        current_state: state,
        controls_accepted,
        exit_code: ServiceExitCode::NO_ERROR,
        checkpoint: 0,
        wait_hint: STOPS_WITHIN,
        process_id: None,
    };
    if let Err(error) = service.set_service_status(status) {
        tracing::debug!(%error, "the service manager cannot be told");
    }
}
