//! The fields of the sensor forms that shape the list of a device's values.

use inquisitor_app::admission::sampling::{ListRequest, Sampling};
use inquisitor_server::problem::{HttpError, Result};

use crate::form::{Field, Form, Kind};

/// The field that narrows the list.
pub(super) const NARROW: &str = "narrow";
/// The field with a profile of the user's own.
pub(super) const PROFILE: &str = "profile";

pub(super) fn profile_field() -> Field {
    Field::new(PROFILE, "Profile", "A description of this model’s values in YAML, to pick them by name")
        .of(Kind::Lines)
}

pub(super) fn sampling(form: &Form) -> Result<Sampling> {
    let mut request = ListRequest::new(form.get(NARROW));
    if form.filled(PROFILE).is_some() {
        let profile = serde_saphyr::from_str(form.raw(PROFILE)).map_err(|error| {
            HttpError::bad_request(format!("`{PROFILE}` is no profile in YAML or JSON: {error}"))
        })?;
        request.profile = Some(profile);
    }
    Ok(Sampling::List(request))
}
