//! Currencies as units, which UCUM lacks. A price such as `USD/(MW.h)` converts only to a price in the same currency,
//! because no exchange rate is exact or lasts.

use std::borrow::Cow;

use super::energy::as_products;

/// The codes of ISO 4217, with a few that were withdrawn lately and still stand in records.
const CODES: &str = "\
    AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BOV BRL BSD BTN BWP BYN \
    BZD CAD CDF CHE CHF CHW CLF CLP CNY COP COU CRC CUC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD \
    FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HRK HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS \
    KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN \
    MXV MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR \
    SDG SEK SGD SHP SLE SLL SOS SRD SSP STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD \
    USN UYI UYU UYW UZS VED VES VND VUV WST XAD XAF XAG XAU XBA XBB XBC XBD XCD XCG XDR XOF XPD XPF XPT \
    XSU XUA YER ZAR ZMW ZWG ZWL";

fn is_currency(code: &str) -> bool {
    // Most units fail the quick checks, which saves the search.
    code.len() == 3
        && code.bytes().all(|byte| byte.is_ascii_uppercase())
        && CODES.split(' ').any(|known| known == code)
}

/// A unit, split into its currency and its UCUM code.
pub(crate) struct Parts<'a> {
    /// A currency, or the two of an exchange rate as in `USD/EUR`. Empty for any other unit.
    pub(crate) currency: &'a str,
    /// The rest, with `1` in place of the currency.
    pub(crate) ucum: Cow<'a, str>,
}

pub(crate) fn split(unit: &str) -> Parts<'_> {
    match unit.split_once('/') {
        None if is_currency(unit) => Parts { currency: unit, ucum: "1".into() },
        Some((first, second)) if is_currency(first) && is_currency(second) => {
            Parts { currency: unit, ucum: "1".into() }
        }
        Some((currency, rest)) if is_currency(currency) => {
            Parts { currency, ucum: format!("1/{}", as_products(rest)).into() }
        }
        _ => Parts { currency: "", ucum: as_products(unit) },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::units::{check_unit, convert, is_comparable};

    #[test]
    fn no_currency_is_a_ucum_code_and_none_converts_to_another() {
        for code in CODES.split(' ') {
            assert!(ucum::validate(code).is_err() && check_unit(code).is_ok(), "{code}");
            assert_eq!(is_comparable(code, "USD"), code == "USD");
            assert!(!is_comparable(code, "1") && !is_comparable("%", code));
        }
    }

    #[test]
    fn a_price_converts_within_its_currency() {
        assert!((convert(80.0, "EUR/(MW.h)", "EUR/(kW.h)").unwrap() - 0.08).abs() < 1e-15);
        for (from, to) in
            [("EUR/kg", "USD/kg"), ("EUR/kg", "1/kg"), ("USD/EUR", "EUR/USD"), ("USD/EUR", "USD")]
        {
            assert!(check_unit(from).is_ok() && !is_comparable(from, to), "{from} to {to}");
        }
        assert!(
            check_unit("USD/").is_err() && check_unit("USD/barrel").is_err() && check_unit("ABC").is_err()
        );
    }
}
