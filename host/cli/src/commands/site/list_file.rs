//! Reads a CSV file with a row for each site.

use anyhow::{Context as _, bail, ensure};
use inquisitor_api_types::sites::SiteChange;
use inquisitor_values::labels::SITE_LABEL;

const LABEL_PREFIX: &str = "labels.";

/// Returns the name of each site, with its row's labels and values added to `common`.
pub(super) fn rows(table: &str, common: &SiteChange) -> anyhow::Result<Vec<(String, SiteChange)>> {
    let mut reader = inquisitor_manifest::table_reader(table);
    let header = reader.headers()?.clone();
    let name_column = header.iter().position(|column| column == SITE_LABEL);
    let name_column = name_column.with_context(|| format!("its first line has no column `{SITE_LABEL}`"))?;
    for (position, column) in header.iter().enumerate().filter(|(_, column)| !column.is_empty()) {
        ensure!(
            !header.iter().take(position).any(|other| other == column),
            "it has the column `{column}` twice"
        );
    }
    let mut sites: Vec<(String, SiteChange)> = Vec::new();
    for (record, row) in reader.records().zip(2..) {
        let record = record?;
        if record.iter().all(str::is_empty) {
            continue;
        }
        ensure!(
            record.len() == header.len(),
            "its row {row} has {} cells, and its first has {}",
            record.len(),
            header.len()
        );
        let name = &record[name_column];
        ensure!(!name.is_empty(), "its row {row} names no site");
        if sites.iter().any(|(other, _)| other == name) {
            bail!("it has the site `{name}` twice");
        }
        let mut change = common.clone();
        for (column, cell) in header.iter().zip(&record).filter(|(column, _)| *column != SITE_LABEL) {
            match column.strip_prefix(LABEL_PREFIX) {
                Some(label) => change.labels.insert(label.to_owned(), cell.to_owned()),
                None => change.values.insert(column.to_owned(), cell.to_owned()),
            };
        }
        sites.push((name.to_owned(), change));
    }
    ensure!(!sites.is_empty(), "it has no site");
    Ok(sites)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spreadsheet_gives_labels_and_values() {
        let sites =
            rows("site;labels.region;limit\r\nnorth; East ;8\r\n;;\r\n", &SiteChange::default()).unwrap();
        let [(name, change)] = &sites[..] else { panic!("{sites:?}") };
        assert_eq!(
            (name.as_str(), &*change.labels["region"], &*change.values["limit"]),
            ("north", "East", "8")
        );
    }

    #[test]
    fn a_doubtful_list_adds_no_site() {
        for table in [
            "name\nnorth",
            "site\nnorth\nnorth",
            "site,a\nnorth",
            "site,a,a\nnorth,1,2",
            "site,a\n,1",
            "site\n",
        ] {
            assert!(rows(table, &SiteChange::default()).is_err(), "{table}");
        }
    }
}
