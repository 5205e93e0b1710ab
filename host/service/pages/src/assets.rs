//! The style sheet, the scripts and the icon, which are part of the binary.

use std::sync::LazyLock;

use axum::response::{IntoResponse as _, Response};
use http::header;
use inquisitor_server::api::extract::Path;
use inquisitor_server::problem::{HttpError, Result};
use sha2::{Digest as _, Sha256};

const SCRIPT: &str = "text/javascript; charset=utf-8";

macro_rules! joined {
    ($($file:literal),+) => { concat!($(include_str!(concat!("../assets/", $file)), "\n"),+) };
}

/// The name, media type and content of each asset.
const ASSETS: [(&str, &str, &str); 5] = [
    ("pages.css", "text/css; charset=utf-8", joined!("vendor/uPlot.min.css", "base.css", "pages.css")),
    ("live.js", SCRIPT, joined!("vendor/idiomorph.min.js", "live.js")),
    ("chart.js", SCRIPT, joined!("vendor/uPlot.iife.min.js", "chart.js")),
    ("files.js", SCRIPT, joined!("files.js")),
    ("icon.svg", "image/svg+xml", joined!("icon.svg")),
];

/// A hash that changes whenever any asset changes. Pages add it to the query of each asset's URL, so that
/// browsers can cache the assets.
pub(super) static VERSION: LazyLock<String> = LazyLock::new(|| {
    let digest = ASSETS.iter().fold(Sha256::new(), |digest, (.., content)| digest.chain_update(content));
    hex::encode(&digest.finalize()[..6])
});

pub(super) async fn serve(Path(name): Path<String>, uri: http::Uri) -> Result<Response> {
    let asset = ASSETS.iter().find(|(known, ..)| *known == name);
    let (_, media_type, content) = asset.ok_or_else(|| HttpError::not_found("there is no such asset"))?;
    // Allow caching only if the version matches. During an upgrade, the page may have come from a member with
    // different assets.
    let caching =
        if uri.query() == Some(&VERSION) { "public, max-age=31536000, immutable" } else { "no-store" };
    Ok(([(header::CONTENT_TYPE, *media_type), (header::CACHE_CONTROL, caching)], *content).into_response())
}
