//! The consistency of reads. By default, reads are linearizable on every member. With `?consistency=local`, a
//! member answers from its own state, even without a quorum, and reports in headers how stale that state may
//! be.

use std::sync::Arc;

use axum::extract::{MatchedPath, Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::uri::PathAndQuery;
use http::{HeaderName, HeaderValue, Uri};
use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::queries::consistency::{catch_up, staleness};
use utoipa::openapi::path::{Operation, ParameterBuilder, ParameterIn};
use utoipa::openapi::{ObjectBuilder, Required, Type};

use crate::problem::{HttpError, Result};

const PARAMETER: &str = "consistency";
/// The response header of a local read that gives the index of the last log entry that this member has
/// applied.
static APPLIED: HeaderName = HeaderName::from_static("inquisitor-applied-index");
/// Header of local reads: milliseconds since this member last heard from its leader. A leader reports the
/// time since it last heard from a majority.
static AGE: HeaderName = HeaderName::from_static("inquisitor-state-age-ms");

/// Waits until this member is up to date before the handler runs, unless the client requested a local read.
/// The query parameter that requests a local read is removed, so handlers do not need to accept it.
pub(super) async fn enforce(
    State(app): State<Arc<App>>,
    mut request: Request,
    next: Next,
) -> Result<Response> {
    if !request.method().is_safe() {
        // A request that changes an existing resource must find it, even if another member has just created
        // it. A request that creates a resource does not need to wait.
        let names_a_thing =
            request.extensions().get::<MatchedPath>().is_some_and(|route| route.as_str().contains('{'));
        if names_a_thing {
            catch_up(&app).await?;
        }
        return Ok(next.run(request).await);
    }
    let mut local = false;
    if let Some((asked, rest)) = take(request.uri())? {
        (local, *request.uri_mut()) = (asked, rest);
    }
    if local {
        let staleness = staleness(&app);
        let mut response = next.run(request).await;
        let headers = response.headers_mut();
        for (name, value) in [(&APPLIED, staleness.applied_index), (&AGE, staleness.last_contact_ms)] {
            if let Some(value) = value {
                headers.insert(name, HeaderValue::from(value));
            }
        }
        return Ok(response);
    }
    catch_up(&app).await?;
    // Check the key again, because this member may have learned of its revocation while waiting.
    if let Some(principal) = request.extensions().get::<Principal>() {
        app.gate.check_holds(principal)?;
    }
    Ok(next.run(request).await)
}

/// Removes the `consistency` parameter from the URI. Returns whether a local read was requested, and the
/// remaining URI. Returns `None` if the parameter is missing.
fn take(uri: &Uri) -> Result<Option<(bool, Uri)>> {
    let Some(query) = uri.query() else { return Ok(None) };
    let mut asked = None;
    let mut rest = Vec::new();
    for pair in query.split('&') {
        match pair.split_once('=').unwrap_or((pair, "")) {
            (PARAMETER, _) if asked.is_some() => {
                return Err(HttpError::bad_request(format!("`{PARAMETER}` is given twice")));
            }
            (PARAMETER, "local") => asked = Some(true),
            (PARAMETER, "linearizable") => asked = Some(false),
            (PARAMETER, _) => {
                return Err(HttpError::bad_request(format!("`{PARAMETER}` is `linearizable` or `local`")));
            }
            _ => rest.push(pair),
        }
    }
    let Some(local) = asked else { return Ok(None) };
    let path =
        if rest.is_empty() { uri.path().to_owned() } else { format!("{}?{}", uri.path(), rest.join("&")) };
    let path: PathAndQuery =
        path.parse().map_err(|_| HttpError::bad_request("the address cannot be read"))?;
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(path);
    let uri = Uri::from_parts(parts).map_err(|_| HttpError::bad_request("the address cannot be read"))?;
    Ok(Some((local, uri)))
}

/// Adds the `consistency` parameter to the OpenAPI description of a read operation.
pub(super) fn describe(operation: &mut Operation) {
    let schema = ObjectBuilder::new()
        .schema_type(Type::String)
        .enum_values(Some(["linearizable", "local"]))
        .default(Some("linearizable".into()));
    let parameter = ParameterBuilder::new()
        .name(PARAMETER)
        .parameter_in(ParameterIn::Query)
        .required(Required::False)
        .description(Some(
            "`linearizable`: as new as the question, 503 without a quorum. `local`: what lies on this member, with the headers \
             Inquisitor-Applied-Index and Inquisitor-State-Age-Ms.",
        ))
        .schema(Some(schema));
    operation.parameters.get_or_insert_default().push(parameter.build().into());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(uri: &str) -> Option<(bool, String)> {
        take(&uri.parse().unwrap()).unwrap().map(|(local, uri)| (local, uri.to_string()))
    }

    #[test]
    fn the_parameter_is_taken_out_and_nothing_else() {
        assert_eq!(taken("/v1/inquiries?limit=3"), None);
        assert_eq!(taken("/v1/inquiries?consistency=local"), Some((true, "/v1/inquiries".to_owned())));
        assert_eq!(
            taken("/v1/inquiries?a=1&consistency=linearizable&b=%20"),
            Some((false, "/v1/inquiries?a=1&b=%20".to_owned()))
        );
    }

    #[test]
    fn another_value_and_a_second_one_are_refused() {
        for bad in ["/x?consistency=eventual", "/x?consistency", "/x?consistency=local&consistency=local"] {
            assert_eq!(take(&bad.parse().unwrap()).unwrap_err().status(), 400, "{bad}");
        }
    }
}
