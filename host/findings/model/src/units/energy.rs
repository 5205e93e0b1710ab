//! The units that electricity meters show, such as `kWh` and `kvar`. UCUM knows them only as products.

use std::borrow::Cow;

const PRODUCTS: [(&str, &str); 6] =
    [("Wh", "W.h"), ("Ah", "A.h"), ("VA", "V.A"), ("VAh", "V.A.h"), ("var", "V.A"), ("varh", "V.A.h")];
const PREFIXES: [&str; 5] = ["", "m", "k", "M", "G"];

/// Returns the unit with a product in place of each such symbol, as `1/(kW.h)` for `1/kWh`.
pub(super) fn as_products(unit: &str) -> Cow<'_, str> {
    const OPERATORS: [char; 4] = ['.', '/', '(', ')'];
    if !PRODUCTS.iter().any(|(symbol, _)| unit.contains(symbol)) {
        return unit.into();
    }
    let mut code = String::new();
    for part in unit.split_inclusive(OPERATORS) {
        let symbol = part.trim_end_matches(OPERATORS);
        code.push_str(product_of(symbol).as_deref().unwrap_or(symbol));
        code.push_str(&part[symbol.len()..]);
    }
    code.into()
}

fn product_of(symbol: &str) -> Option<String> {
    for (ending, product) in PRODUCTS {
        if let Some(prefix) = symbol.strip_suffix(ending).filter(|prefix| PREFIXES.contains(prefix)) {
            return Some(format!("({prefix}{product})"));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::units::{check_unit, convert};

    #[test]
    fn the_units_of_meters_convert_like_their_products() {
        for (from, to, expected) in [
            ("kWh", "kW.h", 1.0),
            ("MWh", "kWh", 1000.0),
            ("Wh", "kJ", 3.6),
            ("mAh", "C", 3.6),
            ("kvarh", "varh", 1000.0),
            ("kVA", "VA", 1000.0),
            ("kWh/m2", "MJ/m2", 3.6),
            ("EUR/kWh", "EUR/(MW.h)", 1000.0),
        ] {
            assert!((convert(1.0, from, to).unwrap() / expected - 1.0).abs() < 1e-12, "{from} to {to}");
        }
        assert!(check_unit("xWh").is_err() && convert(1.0, "kWh", "kW").is_err());
    }
}
