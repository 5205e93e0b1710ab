//! The expected values come from SciPy 1.17.1.

use super::*;

const INF: f64 = f64::INFINITY;

#[track_caller]
fn assert_close(value: f64, right: f64, tolerance: f64) {
    assert!((value / right - 1.0).abs() < tolerance, "{value:e} is not {right:e}");
}

#[test]
fn normal_tails() {
    // scipy.stats.norm.sf
    for (x, right) in [
        (-3.0, 0.9986501019683699),
        (0.1, 0.460172162722971),
        (1.96, 0.024997895148220435),
        (8.0, 6.22096057427174e-16),
        (37.0, 5.7255712225239266e-300),
    ] {
        assert_close(normal::tail(x), right, 1e-12);
    }
}

#[test]
fn normal_quantiles() {
    // scipy.stats.norm.ppf
    for (p, right) in [
        (1e-300, -37.0470962993612),
        (1e-20, -9.262340089798409),
        (0.01, -2.3263478740408408),
        (0.3, -0.5244005127080409),
        (0.500000001, 2.5066282037387115e-09),
        (0.975, 1.959963984540054),
    ] {
        assert_close(normal::quantile(p), right, 1e-14);
    }
}

#[test]
fn tails_of_t() {
    // scipy.stats.t.sf
    for (t, nu, right) in [
        (2.0, 0.1, 0.38917711390163795),
        (1e120, 0.5, 3.2070097541422285e-61),
        (-1.0, 1.5, 0.7744323163616449),
        (1e-06, 3.0, 0.49999963244740303),
        (2.2, 9.7, 0.02662295237042709),
        (10000000000.0, 30.0, 1.0364534652562063e-279),
        (1.7, 1000.0, 0.04472094347962005),
        (1.5, 10000000.0, 0.06680721705381476),
        (1.96, 10000000.0, 0.024997909012657114),
        (37.0, 10000000.0, 6.000606161318478e-300),
        (3.0, INF, 0.0013498980316300954),
    ] {
        assert_close(student::tail(t, nu), right, 1e-12);
    }
}

#[test]
fn quantiles_of_t() {
    // scipy.stats.t.ppf
    for (p, nu, right) in [
        (0.975, 0.2, 768848.4797012262),
        (0.975, 0.5, 164.55767348048818),
        (0.975, 1.0, 12.706204736174694),
        (1e-300, 2.0, -7.071067811865475e149),
        (0.6, 2.5, 0.2814595127485477),
        (0.975, 9.7, 2.237515123700105),
        (1e-12, 30.0, -11.397217523311413),
        (1e-300, 700.0, -65.41295800752887),
        (0.975, 100000.0, 1.9599877075346095),
        (1e-300, 10000000.0, -37.04836842874147),
        (0.025, INF, -1.9599639845400547),
    ] {
        assert_close(student::quantile(p, nu), right, 1e-12);
    }
}

#[test]
fn tails_of_chi_squared() {
    // scipy.stats.chi2.sf
    for (x, nu, right) in [
        (0.01, 0.3, 0.5162044656981469),
        (3.84, 1.0, 0.05004352124870519),
        (1370.0, 1.0, 6.942937364643681e-300),
        (2.0, 7.5, 0.9722008351443799),
        (30.0, 19.0, 0.05179845889302389),
        (1500.0, 1000.0, 1.0454640385980825e-22),
        (9999000.0, 10000000.0, 0.5884132595929202),
        (10010000.0, 10000000.0, 0.012693185164478446),
    ] {
        assert_close(chi_squared_tail(x, nu), right, 1e-11);
    }
}

#[test]
fn tails_of_f() {
    // The expected values come from scipy.stats.f.sf. Those for infinite degrees of freedom come from chi2.sf
    // and chi2.cdf.
    for (f, above, below, right) in [
        (3.0, 0.5, 0.7, 0.331683379429376),
        (0.2, 4.0, 20.0, 0.9353965414511061),
        (4.5, 2.0, 11.3, 0.036520825996569625),
        (1e30, 3.0, 19.0, 1.4906949298316213e-277),
        (1.2, 8.0, 10000000.0, 0.2942300474795992),
        (0.7, 10000000.0, 8.0, 0.8214221371587501),
        (1.001, 10000000.0, 10000000.0, 0.0570135147041948),
        (2.0, 3.0, INF, 0.11161022509471268),
        (2.0, INF, 3.0, 0.31772966966378746),
    ] {
        assert_close(fisher_tail(f, above, below), right, 1e-9);
    }
}

#[test]
fn a_quantile_of_t_has_the_tail_that_was_asked_for() {
    for nu in [1.0, 1.3, 2.0, 5.0, 19.9, 20.1, 300.0, 700.0, 1e4, 1e7, 1e15] {
        for p in [1e-300, 1e-100, 1e-9, 0.025, 0.3, 0.499_999, 0.5, 0.9] {
            assert_close(student::tail(-student::quantile(p, nu), nu), p, 1e-11);
        }
    }
}

#[test]
fn the_ends_are_exact() {
    assert_eq!([-INF, 0.0, INF].map(|t| student::tail(t, 3.0)), [1.0, 0.5, 0.0]);
    assert_eq!([0.0, 0.5, 1.0].map(|p| student::quantile(p, 3.0)), [-INF, 0.0, INF]);
    assert_eq!([-1.0, 0.0, f64::MAX, INF].map(|x| chi_squared_tail(x, 3.0)), [1.0, 1.0, 0.0, 0.0]);
    assert_eq!([-1.0, 0.0, INF].map(|f| fisher_tail(f, 3.0, 4.0)), [1.0, 1.0, 0.0]);
}

#[test]
fn any_argument_gives_a_probability_and_an_invalid_one_gives_nan() {
    let numbers = [f64::NAN, -INF, -1.0, 0.0, 5e-324, 1e-300, 0.3, 1.0, 1e7, 1e21, f64::MAX, INF];
    let is_usual = |nu: f64| (0.3..=1e7).contains(&nu) || nu == INF;
    for (x, nu) in numbers.into_iter().flat_map(|x| numbers.map(|nu| (x, nu))) {
        let is_invalid = x.is_nan() || !is_valid(nu);
        let quantile = student::quantile(x, nu);
        if is_invalid || is_usual(nu) {
            assert_eq!(quantile.is_nan(), is_invalid || !(0.0..=1.0).contains(&x), "{x:e}, {nu:e}");
        }
        for p in
            [student::tail(x, nu), chi_squared_tail(x, nu), fisher_tail(x, nu, 2.0), fisher_tail(x, nu, nu)]
        {
            let is_right = if p.is_nan() {
                is_invalid || !is_usual(nu)
            } else {
                !is_invalid && (0.0..=1.0).contains(&p)
            };
            assert!(is_right, "{x:e}, {nu:e}: {p}");
        }
    }
}
