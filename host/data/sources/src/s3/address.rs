//! URLs of Amazon S3 buckets.

/// Returns the path-style address for a `url` whose host name contains a bucket name with a dot. TLS fails
/// for such a host name, because the wildcard in Amazon's certificate covers only one label.
pub(crate) fn path_style(url: &str) -> Option<String> {
    let (host, key) = url.strip_prefix("https://")?.split_once('/')?;
    let (bucket, region) = host.strip_suffix("amazonaws.com")?.rsplit_once(".s3.")?;
    // The host names of private endpoints have more DNS labels, and those endpoints have their own
    // certificates.
    let is_public = region.trim_start_matches("dualstack.").matches('.').count() <= 1;
    (bucket.contains('.') && is_public).then(|| format!("https://s3.{region}amazonaws.com/{bucket}/{key}"))
}

#[cfg(test)]
mod tests {
    use super::path_style;

    #[test]
    fn a_bucket_with_a_dot_belongs_in_the_path() {
        let moved = path_style("https://lab.example.s3.eu-west-1.amazonaws.com/a.csv");
        assert_eq!(moved.as_deref(), Some("https://s3.eu-west-1.amazonaws.com/lab.example/a.csv"));
        assert_eq!(path_style("https://lab.s3.amazonaws.com/a.csv"), None);
        assert_eq!(path_style("https://lab.bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com/a.csv"), None);
    }
}
