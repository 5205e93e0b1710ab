"""Reference cases: readings, and the answers that are right for them.

Writes cases.json beside this file. The answers come from GTC, SciPy, statsmodels and NumPy, from certified data of NIST
and from the published examples of the GUM and its supplements. None comes from the engine that is compared with them.

Where there is one right number, it stands there. Where honest conventions differ, a range holds all of them, and
`about` says why. Where two routes lead to a number, both are taken; `same` and `published` stop the script if they
disagree.
"""

import argparse
import json
import math
import re
from datetime import datetime, timedelta, timezone
from pathlib import Path

import GTC
import numpy as np
import statsmodels.api as sm
from scipy import integrate, optimize, signal, special, stats
from statsmodels.stats.meta_analysis import combine_effects

START = datetime(2026, 1, 1, tzinfo=timezone.utc)
CONFORMS, FAILS, OPEN = "conforms", "does not conform", "undecided"
NOT_SHOWN = {"not": CONFORMS}
DRAWS = 500_000


# ---- Numbers ----


def coverage(dof=math.inf):
    """The coverage factor k for 95 %."""
    return stats.t.ppf(0.975, dof)


def same(first, *others, within=1e-7):
    """The first of several routes to one number, if all of them lead there."""
    for other in others:
        np.testing.assert_allclose(other, first, rtol=within, atol=1e-12)
    return first


def published(*pairs):
    """Each value rounds to the digits that were published."""
    for value, digits in pairs:
        decimals = len(digits.partition(".")[2])
        assert f"{value:.{decimals}f}" == digits, f"{value} is not the published {digits}"


def between(*numbers, margin=0.0):
    """A range that holds all of these, and `margin` on both sides."""
    return {"min": min(numbers) - margin, "max": max(numbers) + margin}


def near(value, part):
    """A range of this part of the value on both sides."""
    return between(value, margin=abs(value) * part)


# ---- Readings ----


def at(hours):
    return (START + timedelta(hours=hours)).strftime("%Y-%m-%dT%H:%M:%SZ")


def readings(quantity, unit, values, u=None, every=None, offsets=None, hour=0.0):
    """A series. Without `every` or `offsets` (seconds) the values are repeated observations at one time."""
    series = {"quantity": quantity, "unit": unit, "start": at(hour)}
    if offsets is not None:
        series["offsets"] = offsets
    elif every is not None:
        series["interval"] = every
    series["values"] = values
    if u is not None:
        series["uncertainties"] = np.atleast_1d(u)
    return series


def instrument(name, *series, calibration=None):
    certified = {} if calibration is None else {"calibration": calibration}
    return {"id": name, **certified, "series": series}


def instruments(quantity, unit, results):
    """One instrument for each name: (value, standard uncertainty or None)."""
    return [instrument(name, readings(quantity, unit, [x], u)) for name, (x, u) in results.items()]


def certificate(points, unit="Cel", date="2025-12-31", due="2027-01-01", **more):
    """A calibration; points are (at, correction, expanded uncertainty for k = 2)."""
    listed = [{"at": a, "correction": c, "U": U, "k": 2} for a, c, U in points]
    return {"certificate": "C-1", "serial": "S-1", "date": date, "due": due, "unit": unit, "points": listed, **more}


def logger(name, temperature, hours=6.0, every=300, delay=0, silent=(), u=0.17, unit="Cel", calibration=None):
    """A temperature logger. `temperature` is a number or a function of the hour, `delay` the seconds by which it
    samples later than others, `silent` a span of hours without readings inside."""
    curve = temperature if callable(temperature) else lambda hour: temperature
    seconds = np.arange(0, hours * 3600 + 1, every)
    heard = [s for s in seconds if not (silent and silent[0] * 3600 < s < silent[1] * 3600)]
    values = [round(float(curve((s + delay) / 3600)), 3) for s in heard]
    times = {"offsets": heard} if silent else {"every": every}
    return instrument(
        name, readings("temperature", unit, values, u, hour=delay / 3600, **times), calibration=calibration,
    )


def excursion(level, begin, end, base=5.0):
    """A temperature that is at `level` from one hour to another, and else steady."""
    return lambda hour: level if begin <= hour < end else base


def alive(curve):
    """The same with the flicker of the last digit that a working logger shows."""
    return lambda hour: curve(hour) + 0.1 * (round(hour * 12) % 2)


# ---- Cases ----


def case(name, about, source, subjects, expect, sections=None, point=None, **tolerance):
    return {
        "id": name, "about": about, "source": source, "point": point, "sections": sections or {},
        "instruments": subjects, "expect": expect, **tolerance,
    }


def estimated(name, about, source, subjects, expected, point=None, verdict="MEASURED", arbitration=None, **tolerance):
    """Nothing is asked; what is the estimate of the only quantity?"""
    quantity = subjects[0]["series"][0]["quantity"]
    sections = {"arbitration": arbitration} if arbitration else {}
    expect = {"verdict": verdict, "estimates": {quantity: expected}}
    return case(name, about, source, subjects, expect, sections, point, **tolerance)


def verdict(decisions):
    """The verdict that follows from the decisions of all requirements."""
    if FAILS in decisions:
        return "FALSIFIED"
    if OPEN in decisions:
        return "INCONCLUSIVE"
    return "VERIFIED" if all(decision == CONFORMS for decision in decisions) else {"not": "VERIFIED"}


def requirement(
    low=2, high=8, of="each_instrument", risk=0.05, rule="guard_band", quantity="temperature", unit="Cel", **more,
):
    """By default: between 2 and 8 °C throughout."""
    limits = {name: limit for name, limit in (("min", low), ("max", high)) if math.isfinite(limit)}
    decision = {"rule": rule, "risk": risk} if rule == "guard_band" else {"rule": rule}
    return {"id": "storage", "quantity": quantity, "unit": unit, **limits, "of": of, "decision": decision, **more}


def required(name, about, source, subjects, decisions, point=None, faulty=None, axioms=None, judged=None, **wording):
    """One requirement. `decisions` is one for all instruments (or for the consensus), or one for each."""
    asked = requirement(**wording)
    if isinstance(decisions, str) or set(decisions) <= {"not", "in"}:
        judges = ["consensus"] if asked["of"] == "consensus" else [subject["id"] for subject in subjects]
        decisions = {judge: decisions for judge in judges}
    sections = {"requirements": [asked]}
    if faulty is not None:
        sections["arbitration"] = {"max_faulty": faulty}
    if axioms:
        sections["falsification"] = {"axioms": axioms}
    expect = {"verdict": judged or verdict(list(decisions.values())), "requirements": {asked["id"]: decisions}}
    return case(name, about, source, subjects, expect, sections, point)


def tested(name, about, source, subjects, test, expected, point=None, parameters=None, **tolerance):
    """A statistical test of all instruments."""
    level = {} if test == "equivalence" else {"alpha": 0.05}
    asked = {"quantity": subjects[0]["series"][0]["quantity"], **level, **(parameters or {})}
    sections = {
        "analysis": {"statistical": [{"test": test, "groups": [s["id"] for s in subjects], "parameters": asked}]}
    }
    return case(name, about, source, subjects, {"tests": [expected]}, sections, point, **tolerance)


# ---- One instrument ----

GUM_4_4_3 = [
    96.90, 98.18, 98.25, 98.61, 99.03, 99.49, 99.56, 99.74, 99.89, 100.07, 100.33, 100.42, 100.68, 100.95, 101.11,
    101.20, 101.57, 101.84, 102.36, 102.72,
]


def type_a(values, u=0.0):
    """Mean of repeated readings, with an accuracy that all of them share (GUM 4.2 and G.4)."""
    result = GTC.ta.estimate(values) + GTC.ureal(0, u)
    same(result.u, math.hypot(stats.sem(values), u))
    return result


def student(result):
    """What there is to say of an uncertain number. Fractional degrees of freedom may be rounded down (GUM G.4.1)."""
    value, u, dof = result.x, result.u, round(result.df, 9)
    if dof == int(dof):
        return {"value": value, "u": u, "U": coverage(dof) * u, "k": coverage(dof), "degrees_of_freedom": dof}
    k = between(coverage(dof), coverage(math.floor(dof)), margin=1e-6)
    U = {end: factor * u for end, factor in k.items()}
    return {"value": value, "u": u, "U": U, "k": k, "degrees_of_freedom": between(math.floor(dof), dof, margin=1e-6)}


def repeated_readings():
    published((np.mean(GUM_4_4_3), "100.145"), (stats.sem(GUM_4_4_3), "0.333"))
    length, temperature = ("length", "mm"), ("temperature", "Cel")
    for name, about, source, quantity, values, u in (
        ("two-readings", "Two readings of an instrument that states no accuracy: one degree of freedom, so k is 12.7",
         "GUM 4.2.3 and G.3", length, [5.00, 5.01], None),
        ("three-readings", "Three readings without a stated accuracy: two degrees of freedom", "GUM 4.2.3 and G.3",
         length, [5.00, 5.01, 5.03], None),
        ("readings-and-accuracy", "Scatter of three readings and a stated accuracy: 3.5 effective degrees of freedom",
         "GUM G.4.1", length, [10.0, 10.1, 10.3], 0.05),
        ("gum-4-4-3", "Twenty observations of a temperature: 100.145 °C with 0.333 °C", "GUM 4.4.3, table 1",
         temperature, GUM_4_4_3, None),
    ):
        subjects = [instrument("a", readings(*quantity, values, u))]
        yield estimated(name, about, f"{source}; GTC; scipy.stats", subjects, student(type_a(values, u or 0.0)), 9)


def one_instrument():
    def read(values, u):
        return [instrument("a", readings("temperature", "Cel", values, u))]

    own = {"value": 7.85, "u": 0.17, "U": coverage() * 0.17}
    best_to_worst = {
        "value": 7.85, "u": between(0.1, 0.3), "U": between(0.1 * coverage(), 0.3 * coverage(), margin=1e-6),
    }
    withheld = {"value": 7.85, "interval": "withheld"}
    either = {"in": ["MEASURED", "INCONCLUSIVE"]}
    for name, about, source, subjects, expected, point, judged in (
        ("accuracy-is-not-averaged", "Five hundred readings share one calibration error, and so does their mean",
         "GUM 5.2.2, note 1", read([7.85] * 500, 0.17), own, 3, "MEASURED"),
        ("accuracy-per-value",
         "Three equal readings with an accuracy each. The error is shared, so that the mean is not better than the "
         "best of them; a range, because the weights are free",
         "GUM 5.2.2, note 1", read([7.85] * 3, [0.1, 0.2, 0.3]), best_to_worst, 3, "MEASURED"),
        ("one-reading", "Nothing is asked, and a result comes out: MEASURED", "GUM 4.3", read([7.85], 0.17), own, 6,
         "MEASURED"),
        ("frozen-without-accuracy",
         "A logger that repeats one number and states no accuracy says nothing about its error. Whether a value "
         "without an interval is a result is a convention",
         "GUM 4.2.3 and 4.3", [logger("a", 7.85, u=None)], withheld, 8, either),
        ("one-reading-without-accuracy", "One reading has no scatter, and no accuracy is stated", "GUM 4.2.3 and 4.3",
         read([7.85], None), withheld, 8, either),
    ):
        yield estimated(name, about, source, subjects, expected, point, judged)
    yield case(
        "nothing-at-all", "No reading, so there is nothing to say", "by definition", [instrument("a")],
        {"verdict": "INCONCLUSIVE"}, point=6,
    )


# ---- Several instruments, by the default method ----


def mandel_paule(values, uncertainties):
    """Mean, standard uncertainty by Hartung and Knapp, and weights; by the defining equation, and by statsmodels."""
    x, variance = np.asarray(values, float), np.square(uncertainties)

    def scatter(between_variance):
        w = 1 / (variance + between_variance)
        return w @ (x - w @ x / w.sum()) ** 2 / (len(x) - 1)

    solved = 0.0
    if scatter(0) > 1:
        solved = optimize.brentq(lambda v: scatter(v) - 1, 0, 100 * np.ptp(x) ** 2, xtol=1e-15, rtol=1e-12)
    weights = 1 / (variance + solved)
    mean = weights @ x / weights.sum()

    # Of two results the variance is the same by either method, and the iteration can end in a rounding error there.
    fit = combine_effects(x, variance, method_re="chi2" if solved and len(x) == 2 else "iterated")
    same(solved, fit.tau2, within=1e-4)
    same(mean, fit.mean_effect_re, within=1e-5)
    return mean, math.sqrt(max(1.0, scatter(solved)) / weights.sum()), weights / weights.sum()


def equivalence(results, weights):
    """Degrees of equivalence: each difference from the mean, to which the instrument itself contributed (Cox 2002)."""
    numbers = [GTC.ureal(x, u) for x, u in results.values()]
    mean = sum(w * number for w, number in zip(weights, numbers))
    found = {}
    for name, number, w in zip(results, numbers, weights):
        difference = number - mean
        U = coverage() * same(difference.u, math.sqrt((1 - 2 * w) * number.u**2 + mean.u**2))
        found[name] = {"difference": difference.x, "U_difference": U}
        ratio = difference.x / U
        if abs(abs(ratio) - 1) > 0.03:  # else k = 2 would decide otherwise than k = 1.96
            found[name]["agrees"] = abs(ratio) < 1
        if ratio > 0.01:  # signed in some standards, absolute in others
            found[name]["e_n"] = ratio
    return found


def least(results):
    """The uncertainty of the best use of all results, if they agree."""
    return 1 / math.sqrt(sum(1 / u**2 for _, u in results.values()))


def consensus(results):
    """The estimate by the default method. If all agree, U lies between the propagated and the widest stated one."""
    value, u, weights = mandel_paule(*zip(*results.values()))
    found = equivalence(results, weights)
    agree = [each.get("agrees") for each in found.values()]
    if False in agree:
        k = coverage(len(results) - 1)
        return {"value": value, "u": u, "U": k * u, "k": k, "instruments": found}
    assert all(agree), "too close to tell whether they agree"
    propagated, widest = least(results), max(u for _, u in results.values())
    U = between(propagated * coverage(), widest * coverage(), margin=1e-6 * widest)
    return {"value": value, "u": between(propagated, u, widest, margin=1e-6 * widest), "U": U, "instruments": found}


def laboratories(values, uncertainties):
    return {f"lab-{i}": pair for i, pair in enumerate(zip(values, uncertainties), 1)}


PCB_28 = {
    "irmm": (34.3, 1.03), "kriss": (32.9, 0.69), "narl": (34.53, 0.83), "nist": (32.42, 0.29), "nmij": (31.9, 0.40),
    "nrc": (35.8, 0.38),
}
PCB_105 = laboratories(
    [10.21, 10.9, 10.94, 10.58, 10.81, 9.62, 10.8], [0.381, 0.250, 0.130, 0.410, 0.445, 0.196, 0.093],
)
CADMIUM = laboratories([27.044, 26.022, 26.340, 26.787, 26.796], np.sqrt([0.003, 0.076, 0.464, 0.003, 0.014]))
TWO_LABORATORIES = laboratories([201.533, 216.55], [0.154 / math.sqrt(6), 0.25 / math.sqrt(2)])

# Vaccinated with and without tuberculosis, not vaccinated with and without, in each of 13 trials.
BCG_TRIALS = [
    (4, 119, 11, 128), (6, 300, 29, 274), (3, 228, 11, 209), (62, 13536, 248, 12619), (33, 5036, 47, 5761),
    (180, 1361, 372, 1079), (8, 2537, 10, 619), (505, 87886, 499, 87892), (29, 7470, 45, 7232), (17, 1699, 65, 1600),
    (186, 50448, 141, 27197), (5, 2493, 3, 2338), (27, 16886, 29, 17825),
]


def risk_ratios(trials):
    """Logarithms of the relative risk and their standard uncertainties."""
    ill, well, ill_control, well_control = np.array(trials, float).T
    ratio = np.log(ill / (ill + well) / (ill_control / (ill_control + well_control)))
    variance = 1 / ill - 1 / (ill + well) + 1 / ill_control - 1 / (ill_control + well_control)
    return laboratories(ratio, np.sqrt(variance))


BCG = risk_ratios(BCG_TRIALS)


def several_instruments():
    paule, cox, gum = "Paule and Mandel 1982; Hartung and Knapp 2001", "Cox 2002", "GUM 5.1.2"
    ranged = "k would be 12.7, and the widest instrument's own interval is the bound, so a range"
    length, temperature, fraction = ("length", "mm"), ("temperature", "Cel"), ("mass_fraction", "ng/g")
    for name, about, source, point, quantity, results in (
        ("three-that-differ", "Three instruments that disagree: t with two degrees of freedom", paule, 10, length,
         {"a": (10.0, 0.1), "b": (10.4, 0.1), "c": (11.0, 0.1)}),
        ("four-and-one-apart", "Four that agree and one that does not", paule, 10, length,
         {"a": (10.0, 0.1), "b": (10.05, 0.1), "c": (9.95, 0.1), "d": (10.02, 0.1), "e": (11.0, 0.1)}),
        ("cadmium", "Heat of vaporization of cadmium by five laboratories of very unequal precision", paule, 10,
         ("vaporization_heat", "kcal/mol"), CADMIUM),
        ("two-laboratories", "Two laboratories, far apart: k is 12.7 and the interval wider than their difference",
         paule, 10, ("result", "1"), TWO_LABORATORIES),
        ("ccqm-k25-pcb-28", "PCB 28 in a sediment by six institutes", f"CCQM-K25; {paule}", 10, fraction, PCB_28),
        ("ccqm-k25-pcb-105", "PCB 105 in a sediment by seven institutes", f"CCQM-K25; {paule}", 10, fraction, PCB_105),
        ("bcg-mandel-paule", "Effect of the BCG vaccine in 13 trials, as logarithm of the relative risk",
         f"Colditz et al. 1994; {paule}", 10, ("effect", "1"), BCG),
        ("two-that-agree", f"Two loggers that agree. {ranged}", gum, 10, temperature,
         {"a": (5.0, 0.17), "b": (5.1, 0.17)}),
        ("coarse-and-fine", f"Two that agree, one ten times finer. {ranged}", gum, 10, temperature,
         {"coarse": (5.4, 0.5), "fine": (5.0, 0.05)}),
        ("seven-sigma",
         "Two instruments, seven standard uncertainties of their difference apart, and nothing asked: MEASURED, with "
         "an interval that holds both",
         paule, 6, length, {"a": (10.0, 0.1), "b": (10.99, 0.1)}),
        ("apart-0-10", "0 ± 2 and 10 ± 2 (k = 2) do not agree with a mean of which each is half", cox, 12, length,
         {"a": (0.0, 1.0), "b": (10.0, 1.0)}),
        ("apart-just-agree", "2.6 apart: the difference from the mean is within its uncertainty", cox, 12, length,
         {"a": (100.0, 1.0), "b": (102.6, 1.0)}),
        ("apart-just-disagree",
         "3.0 apart: outside. Whoever adds the variances as if they were independent would call it agreement", cox, 12,
         length, {"a": (100.0, 1.0), "b": (103.0, 1.0)}),
        ("apart-unequal", "A coarse and a fine instrument that disagree", cox, 12, length,
         {"coarse": (104.0, 1.0), "fine": (100.0, 0.1)}),
    ):
        yield estimated(
            name, about, f"{source}; statsmodels; GTC", instruments(*quantity, results), consensus(results), point,
        )

    unequal = [
        instrument("a", readings("temperature", "Cel", [5.0] * 200, 0.17)),
        instrument("b", readings("temperature", "Cel", [5.2], 0.17)),
    ]
    yield estimated(
        "weight-is-not-count", "Two loggers of one accuracy weigh the same, however often each was read",
        "GUM 5.2.2, note 1; GTC", unequal, consensus({"a": (5.0, 0.17), "b": (5.2, 0.17)}), 3,
    )


# ---- Several instruments, by other methods ----


def variances(results):
    values, uncertainties = map(np.asarray, zip(*results.values()))
    return values, uncertainties**2


def random_effects(results):
    """DerSimonian and Laird. The classical uncertainty or Hartung and Knapp's, k = 1.96 or t: all are in use."""
    fit = combine_effects(*variances(results), method_re="chi2")
    u = [fit.sd_eff_w_re, math.sqrt(fit.var_hksj_re)]
    U = between(min(u) * coverage(), max(u) * coverage(len(results) - 1), margin=1e-9)
    return {"value": fit.mean_effect_re, "u": between(*u, margin=1e-9), "U": U}


def weighted_mean(results):
    """Inverse variance. Birge's ratio may enlarge the uncertainty where the results scatter more; k = 1.96 or t."""
    fit = combine_effects(*variances(results), method_re="chi2")
    widest = fit.sd_eff_w_fe * max(1.0, math.sqrt(fit.q / (len(results) - 1)))
    U = between(fit.sd_eff_w_fe * coverage(), widest * coverage(len(results) - 1), margin=1e-9)
    found = equivalence(results, fit.weights_rel_fe)
    return {
        "value": fit.mean_effect_fe, "u": between(fit.sd_eff_w_fe, widest, margin=1e-9), "U": U, "instruments": found,
    }


def honest(results, value, widest=None):
    """U is at least that of the best use of all results, and at most what the default method says of them."""
    widest = widest or mandel_paule(*zip(*results.values()))[1] * coverage(len(results) - 1)
    return {"value": value, "U": between(least(results) * coverage(), widest, margin=0.001)}


def huber(values, u):
    """Huber's estimate for the tuning constants in use, scaled by the stated uncertainty or by the median deviation."""
    scales, constants = (u, stats.median_abs_deviation(values, scale="normal")), (1.0, 1.345, 1.5, 2.0)
    norms = sm.robust.norms
    found = [norms.estimate_location(np.array(values), scale, norms.HuberT(t)) for scale in scales for t in constants]
    return between(*map(float, found), margin=0.001)


def other_methods():
    apart, touching = {"a": (10.0, 0.5), "b": (11.99, 0.5)}, {"a": (10.0, 0.5), "b": (11.9, 0.5)}
    three = {"a": (10.0, 0.5), "b": (10.5, 0.5), "c": (10.2, 0.5)}
    liar = {"a": (10.0, 0.5), "b": (10.2, 0.5), "c": (20.0, 0.5)}
    five = {"a": (4.7, 1.0), "b": (1.6, 0.8), "c": (3.0, 0.75), "d": (1.8, 0.5), "e": (3.0, 0.8)}
    robust = {"a": (5.0, 0.1), "b": (5.1, 0.1), "c": (7.0, 0.1)}
    overlap = "Two intervals that barely overlap: it is narrow because they disagree, not because much is known"
    for name, about, source, point, results, expected, arbitration in (
        ("bcg-dersimonian-laird",
         "Effect of the BCG vaccine in 13 trials. A range, because the uncertainty is stated in several ways",
         "Colditz et al. 1994; statsmodels", 10, BCG, random_effects(BCG), {"method": "dersimonian_laird"}),
        ("pcb-28-dersimonian-laird",
         "PCB 28 in a sediment by six institutes. A range, because the uncertainty is stated in several ways",
         "CCQM-K25; statsmodels", 10, PCB_28, random_effects(PCB_28), {"method": "dersimonian_laird"}),
        ("pcb-105-weighted-mean",
         "Reference value and degrees of equivalence of a key comparison. Whether inconsistent results enlarge the "
         "uncertainty is a convention",
         "CCQM-K25; Cox 2002, procedure A; GTC; statsmodels", 12, PCB_105, weighted_mean(PCB_105),
         {"method": "weighted_mean"}),
        ("marzullo-touching", overlap, "GUM 5.1.2 as the lower bound", 7, touching,
         honest(touching, between(10.95, margin=0.01)), {"method": "marzullo"}),
        ("brooks-iyengar-touching", overlap, "GUM 5.1.2 as the lower bound", 7, touching,
         honest(touching, between(10.95, margin=0.01)), {"method": "brooks_iyengar"}),
        ("marzullo-three-agree", "Three intervals that overlap from 9.5 to 11",
         "Marzullo 1990; GUM 5.1.2 as the lower bound", 7, three, honest(three, 10.25, 1.0), {"method": "marzullo"}),
        ("marzullo-one-lies", "Two of three overlap; the third is far away and may be faulty",
         "Marzullo 1990; GUM 5.1.2 as the lower bound", 7, liar, honest({name: liar[name] for name in "ab"}, 10.1),
         {"method": "marzullo", "max_faulty": 1}),
        ("brooks-iyengar-five",
         "Five intervals of which one may be faulty: 2.625. A range, because they are a little narrower with k = 1.96",
         "Brooks and Iyengar 1996, example", 7, five, honest(five, between(2.625, margin=0.05), 2.0),
         {"method": "brooks_iyengar", "max_faulty": 1}),
        ("median-of-three",
         "One of three is off. A range, because the uncertainty of a median is stated in several ways",
         "Cox 2002, procedure B", None, robust, honest(robust, 5.1), {"method": "median"}),
        ("huber-of-three", "One of three is off. A range, because the tuning constant (1 to 2) and the scale are free",
         "Huber 1964; statsmodels", None, robust, honest(robust, huber([5.0, 5.1, 7.0], 0.1)), {"method": "huber"}),
    ):
        yield estimated(
            name, about, source, instruments("result", "1", results), expected, point, arbitration=arbitration,
        )
    for method in ("marzullo", "brooks_iyengar"):
        yield estimated(
            f"{method.replace('_', '-')}-apart",
            f"{overlap}. With k = 1.96 instead of 2 they do not even touch, so that it may also end without a result",
            "GUM 5.1.2 as the lower bound", instruments("result", "1", apart),
            honest(apart, between(10.995, margin=0.01)), 7, {"in": ["MEASURED", "INCONCLUSIVE"]}, {"method": method},
        )


# ---- Instruments that state no accuracy ----


def without_accuracy():
    noise = np.round(np.random.default_rng(1).normal(7.0, 0.02, 73), 3)
    three = [logger("a", 5.0), logger("b", 5.0), instrument("c", readings("temperature", "Cel", noise, every=300))]
    value, u, _ = mandel_paule([5.0, 5.0, noise.mean()], [0.17, 0.17, stats.sem(noise)])
    yield estimated(
        "precise-is-not-accurate",
        "Two loggers at 5.0 ± 0.34, and one at 7.0 that scatters little and states no accuracy. The variance between "
        "them outweighs its scatter, so that it counts as one of three",
        "Paule and Mandel 1982; statsmodels", three, {"value": value, "u": u, "U": coverage(2) * u}, 8, tolerance=0.005,
    )

    expected = {
        "value": between(4.9, 5.1), "U": between(0.17 / math.sqrt(3) * coverage(), 0.17 / math.sqrt(2) * coverage(1)),
    }
    yield estimated(
        "frozen-beside-two",
        "A frozen logger without accuracy must not make the mean exact. A range, because it may count as a third one "
        "or not at all",
        "GUM 4.3", [logger("a", 5.1), logger("b", 4.9), logger("c", 5.0, u=None)], expected, 8,
    )


def group_means(name, about, source, groups, quantity, unit):
    """The means, or all readings if the analysis of variance sees no difference (GUM H.5); and the default method."""
    means = [np.mean(group) for group in groups]
    value, u, _ = mandel_paule(means, [stats.sem(group) for group in groups])
    ways = [(value, u, len(means) - 1), (np.mean(means), stats.sem(means), len(means) - 1)]
    if stats.f_oneway(*groups).pvalue > 0.05:
        pooled = np.concatenate(groups)
        ways.append((np.mean(pooled), stats.sem(pooled), len(pooled) - 1))
    values, uncertainties, _ = zip(*ways)
    slack = 0.01 * max(uncertainties)
    U = between(*(coverage(dof) * each for _, each, dof in ways), margin=slack)
    expected = {"value": between(*values, margin=slack), "u": between(*uncertainties, margin=slack), "U": U}
    return estimated(
        name, f"{about}. The range holds the way of GUM H.5 and the default method",
        f"{source}; scipy.stats; statsmodels", probes(groups, quantity, unit), expected, 9,
    )


def zener_days():
    """Five readings a day with the means and standard deviations of GUM H.5, which are in microvolts above 10 V."""
    means = [172, 116, 13, 144, 106, 31, 60, 125, 163, 41]
    deviations = [60, 77, 111, 101, 67, 93, 80, 73, 88, 86]
    published((np.mean(means), "97"), (stats.sem(means), "18"))
    pattern = stats.zscore([-2, -1, 0, 1, 2], ddof=1)
    return [10 + 1e-6 * (mean + deviation * pattern) for mean, deviation in zip(means, deviations)]


def grouped_readings(nist):
    yield group_means(
        "silicon-wafer", "Five probes, five readings each, no accuracy stated", "NIST StRD SiRstv; GUM H.5",
        grouped(nist, "SiRstv"), "resistivity", "Ohm.cm",
    )
    yield group_means(
        "zener-standard", "Ten days, five readings each, and the days differ", "GUM H.5: 10.000097 V with 18 µV",
        zener_days(), "voltage", "V",
    )


# ---- Series that remember ----


def remembering(seed, n=1000, coefficient=0.98, deviation=0.31):
    """A first-order autoregressive process around 20."""
    shocks = np.random.default_rng(seed).normal(0, deviation * math.sqrt(1 - coefficient**2), n)
    shocks[0] /= math.sqrt(1 - coefficient**2)
    return np.round(20 + signal.lfilter([1], [1, -coefficient], shocks), 4)


def mean_of_memory(values, coefficient, deviation=0.31):
    """U of the mean as the process has it. One record tells its memory to a factor of two, either way."""
    U = coverage() * deviation / math.sqrt(len(values) * (1 - coefficient) / (1 + coefficient))
    robust = sm.OLS(values, np.ones(len(values))).fit(
        cov_type="HAC", cov_kwds={"maxlags": round(1 / (1 - coefficient))},
    )
    assert U / 2 < coverage() * robust.bse[0] < 2 * U
    return {"value": between(np.mean(values), margin=U / 4), "U": between(U / 2, 2 * U)}


def batches(values, count):
    """U of the mean if the record were this many independent stretches."""
    return coverage(count - 1) * stats.sem([np.mean(part) for part in np.array_split(values, count)])


def memory():
    def recorded(name, values):
        return instrument(name, readings("temperature", "Cel", values, every=300))

    # The seeds give records that have the deviation and the memory of their process.
    first, second = remembering(104), remembering(86)
    shorter, white = remembering(38, 500, 0.9), remembering(8, 500, 0.0)
    process, price = "variance of the mean of an AR(1) process; statsmodels (HAC)", np.linspace(100, 110, 101)
    independent = {"value": np.mean(white), "U": near(coverage(499) * stats.sem(white), 0.25)}
    stretches = {"value": 105.0, "U": between(batches(price, 10), batches(price, 2))}
    for name, about, source, subject, expected, point in (
        ("ar1-098",
         "A thousand readings that remember each other (0.98) are worth ten: about ± 0.2, not ± 0.019. A range of a "
         "factor of two, because the memory has to be estimated",
         process, recorded("a", first), mean_of_memory(first, 0.98), 11),
        ("ar1-090", "Five hundred readings with a memory of 0.9 are worth 26. A range of a factor of two", process,
         recorded("a", shorter), mean_of_memory(shorter, 0.9), 11),
        ("no-memory",
         "Five hundred independent readings: no memory, no wider interval. A range of a quarter, because that has to "
         "be estimated, too",
         "GUM 4.2.3; scipy.stats", recorded("a", white), independent, 11),
        ("price-that-rose",
         "A price rose from 100 to 110 in a hundred days; its mean over the record says little about it. The range "
         "goes from ten independent stretches to two. To withhold the interval is honest, too",
         "batch means; scipy.stats", instrument("market", readings("price", "1", price, every=86400)), stretches, 6),
    ):
        yield estimated(name, about, source, [subject], expected, point)

    assert max(
        stats.ttest_1samp(first, 20).pvalue, stats.ttest_ind(first, second).pvalue,
        stats.pearsonr(first, second).pvalue,
    ) < 0.001
    assert sm.OLS(first, sm.add_constant(second)).fit(cov_type="HAC", cov_kwds={"maxlags": 50}).pvalues[1] > 0.2
    alarm = "Taken as independent, the readings would raise a false alarm"
    pair, r = [recorded("a", first), recorded("b", second)], stats.pearsonr(first, second).statistic
    both = instrument(
        "a", readings("temperature", "Cel", first, every=300), readings("room_temperature", "Cel", second, every=300),
    )
    for name, about, subjects, test, expected, parameters in (
        ("ar1-t-test", "The mean of the process is 20", pair[:1], "t_test", {}, {"mu": 20.0}),
        ("ar1-two-means", "Two processes with one mean", pair, "t_test", {}, {}),
        ("ar1-correlation", "Two processes that have nothing to do with each other", pair, "correlation", {"r": r}, {}),
        ("ar1-regression", "Two processes that have nothing to do with each other", [both], "regression", {},
         {"x_quantity": "room_temperature"}),
    ):
        yield tested(
            name, f"{about}. {alarm}", process, subjects, test, {**expected, "p_value": between(0.05, 1.0)}, 11,
            parameters,
        )


# ---- Requirements: guard bands ----


def chance(values, u, low=-math.inf, high=math.inf):
    """The probability that all true values were within the limits. One calibration error shifts the whole record."""
    begin, end = (low - min(values)) / u, (high - max(values)) / u
    met = max(0.0, stats.norm.cdf(end) - stats.norm.cdf(begin))
    return same(met, integrate.quad(stats.norm.pdf, max(begin, -9), min(end, 9))[0], within=1e-5) if met else met


def decide(values, u, low=2, high=8, risk=0.05):
    """Guarded acceptance and guarded rejection (JCGM 106, 8.3)."""
    met = chance(values, u, low, high)
    assert min(abs(met - risk), abs(1 - met - risk)) > 0.015 * risk, "too close to call"
    return CONFORMS if 1 - met <= risk else FAILS if met <= risk else OPEN


def guard_bands():
    source = "JCGM 106, 8.3; scipy.stats"
    for temperature, low, high in ((7.85, 0.18, 0.195), (8.05, 0.375, 0.395)):
        met = chance([temperature], 0.17, 2, 8)
        for every in (300, 30):
            yield required(
                f"near-limit-{temperature}-every-{every}-s",
                f"{temperature} °C ± 0.34 (k = 2) against 8 °C, logged every {every} s: met with {met:.2f}, however "
                "often it is logged",
                source, [logger("a", temperature, 3, every)], decide([temperature], 0.17), 3,
            )
        for risk in (low, high):
            yield required(
                f"near-limit-{temperature}-risk-{risk}",
                f"{temperature} °C ± 0.34 (k = 2) against 8 °C at a risk of {risk}: decisions on both sides of "
                f"{met:.3f} show the probability itself",
                source, [logger("a", temperature, 2)], decide([temperature], 0.17, risk=risk), 3, risk=risk,
            )
    for temperature in (7.71, 7.74, 8.26, 8.29, 2.29, 2.26, 1.74, 1.71):
        yield required(
            f"guard-band-{temperature}",
            f"{temperature} °C with u = 0.17 K: the guard bands for 5 % end 0.28 K from the limits, on both sides",
            source, [logger("a", temperature, 1)], decide([temperature], 0.17),
        )


def conformity_examples():
    inf = math.inf
    published((chance([-5.47], 0.05, high=-5.40), "0.92"), (chance([509.7], 8.6, 490), "0.99"))
    published((chance([13.6], 1.8, 12.5, 16.3), "0.66"))
    for name, about, source, (quantity, unit), value, u, (low, high), risks in (
        ("zener-diode", "Breakdown voltage -5.47 V, u = 0.05 V, at most -5.40 V: conforms with 0.92", "7.3",
         ("voltage", "V"), -5.47, 0.05, (-inf, -5.40), (0.05, 0.1)),
        ("container", "Bursting pressure 509.7 kPa, u = 8.6 kPa, at least 490 kPa: conforms with 0.99", "7.3",
         ("pressure", "kPa"), 509.7, 8.6, (490, inf), (0.05, 0.005)),
        ("motor-oil", "Viscosity 13.6 mm²/s, u = 1.8 mm²/s, between 12.5 and 16.3: conforms with 0.66", "7.4",
         ("viscosity", "mm2/s"), 13.6, 1.8, (12.5, 16.3), (0.05, 0.35)),
        ("radar-107", "107 km/h by a radar with a relative uncertainty of 2 %, to be above 100 km/h with 99.9 %",
         "8.3.3", ("speed", "km/h"), 107.0, 2.14, (-inf, 100), (0.001,)),
        ("radar-105", "105 km/h by the same radar: not with 99.9 %", "8.3.3", ("speed", "km/h"), 105.0, 2.1,
         (-inf, 100), (0.001,)),
    ):
        for risk in risks:
            yield required(
                f"{name}-risk-{risk}", about, f"JCGM 106, {source}, example; scipy.stats",
                [instrument("item", readings(quantity, unit, [value], u))], decide([value], u, low, high, risk),
                low=low, high=high, risk=risk, quantity=quantity, unit=unit,
            )


def narrow_limits():
    for name, about, value, u, low, high in (
        ("narrow-centred", "A tolerance of ± 0.5 and U = 0.5, centred: met with 0.954, just enough", 5.0, 0.25, 4.5,
         5.5),
        ("narrow-off-centre",
         "The same, 0.08 from the centre: the risk is that at one limit, and each limit lets it pass", 5.08, 0.25, 4.5,
         5.5),
        ("narrower-than-uncertainty",
         "In the middle of limits that are ten times closer than the interval of the instrument: met with 0.16", 5.0,
         0.5, 4.9, 5.1),
    ):
        yield required(
            name, about, "JCGM 106, 7.4 and 8.3; scipy.stats", [logger("a", value, 1, u=u)],
            CONFORMS if min(value - low, high - value) >= stats.norm.ppf(0.95) * u else OPEN, low=low, high=high,
        )
    yield required(
        "blind-instrument",
        "The same with u = 2: met with 0.04, although the reading is in the middle. The bare rule would say that it "
        "does not conform; yet a blind instrument proves nothing, so that only conformity is excluded here",
        "JCGM 106, 7.4 and 8.3", [logger("a", 5.0, 1, u=2.0)], NOT_SHOWN, low=4.9, high=5.1,
    )


def exact_limits():
    for name, about, value, unit, decision in (
        ("exact-limit", "Exactly at the limit is within it", 8.0, "Cel", CONFORMS),
        ("exact-lower-limit", "Exactly at the lower limit is within it", 2.0, "Cel", CONFORMS),
        ("above-limit", "A hundredth above the limit is not within it", 8.01, "Cel", FAILS),
        ("exact-limit-fahrenheit", "46.4 °F is exactly 8 °C, and must not fail by the rounding of a conversion", 46.4,
         "[degF]", CONFORMS),
        ("exact-limit-kelvin", "281.15 K is exactly 8 °C", 281.15, "K", CONFORMS),
    ):
        yield required(
            name, f"{about}; simple acceptance looks at the reading alone", "JCGM 106, 8.2",
            [logger("a", value, 1, unit=unit)], decision, rule="simple_acceptance",
        )
    yield required(
        "at-limit-guarded", "At the limit, with an uncertainty: the toss of a coin", "JCGM 106, 8.3; scipy.stats",
        [logger("a", 8.0, 1)], decide([8.0], 0.17),
    )


def units():
    fahrenheit = logger("fahrenheit", 7.75 * 1.8 + 32, 1, u=0.17 * 1.8, unit="[degF]")
    subjects = [logger("celsius", 7.75, 1), fahrenheit, logger("kelvin", 280.9, 1, unit="K")]
    for risk in (0.08, 0.06):
        yield required(
            f"units-risk-{risk}",
            "One temperature and one accuracy in °C, °F and K: violated with 0.071. With the uncertainty of 0.306 °F "
            "taken for kelvins it would be 0.207",
            "NIST SP 811, B.8; scipy.stats", subjects, decide([7.75], 0.17, risk=risk), risk=risk,
        )
    yield required(
        "limits-in-fahrenheit", "Limits of 35.6 and 46.4 °F for a logger in °C", "NIST SP 811, B.8", [logger("a", 7.0)],
        CONFORMS, low=35.6, high=46.4, unit="[degF]",
    )


# ---- Requirements: time, gaps, excluded readings, faulty meters ----

NO_PROBE = -127  # what a logger says when its probe is not connected
PLAUSIBLE = [{"quantity": "temperature", "unit": "Cel", "min": -40, "max": 60}]


def staggered(*temperatures):
    """Loggers at 5 min, each sampling 100 s after the one before."""
    return [logger(name, t, delay=100 * i) for i, (name, t) in enumerate(zip("abcde", temperatures))]


def different_moments():
    warm = excursion(15, 2, 3)
    for name, about, temperatures, decision in (
        ("staggered-warm", "all at 15 °C for 6 h", (15, 15, 15), FAILS),
        ("staggered-cold", "all at 5 °C for 6 h", (5, 5, 5), CONFORMS),
        ("staggered-warm-hour", "all at 15 °C for one hour of six", (warm, warm, warm), FAILS),
    ):
        for of in ("consensus", "each_instrument"):
            yield required(
                f"{name}-{of.partition('_')[0]}", f"Three loggers that sample 100 s apart, {about}",
                "logic: at most one of three lies", staggered(*temperatures), decision, 1, 1, of=of,
            )
    yield required(
        "staggered-one-lies", "Three loggers that sample 100 s apart, one at 15 °C and two at 5 °C",
        "logic: at most one of three lies", staggered(5, 15, 5), CONFORMS, 1, 1, of="consensus",
    )
    paces = [logger("minute", 5, every=60), logger("five", 5, every=300), logger("ten", 5, every=600)]
    yield required(
        "different-paces", "Loggers at 1, 5 and 10 minutes; a gap of 15 minutes is allowed explicitly", "by definition",
        paces, CONFORMS, 1, max_gap="15min",
    )


def gaps():
    long = {"hours": 72, "every": 600, "silent": (20, 50)}
    short, shorter = {"silent": (2, 2 + 1 / 3)}, {"silent": (2, 2.25)}
    for name, about, subjects, decision, wording in (
        ("gap-30-of-72", "30 of 72 hours have no readings; the rest is at 5 °C", [logger("a", 5, **long)], OPEN, {}),
        ("gap-and-excursion", "The same with two hours at 12 °C outside the gap, which no gap can mend",
         [logger("a", excursion(12, 60, 62), **long)], FAILS, {}),
        ("gap-in-one-of-two", "One of two loggers has the gap, and each is asked",
         [logger("a", 5, **long), logger("b", 5, 72, 600)], {"a": OPEN, "b": CONFORMS}, {}),
        ("gap-allowed", "15 minutes without readings where 15 are allowed", [logger("a", 5, **shorter)], CONFORMS,
         {"max_gap": "15min"}),
        ("gap-too-long", "20 minutes without readings where 15 are allowed", [logger("a", 5, **short)], OPEN,
         {"max_gap": "15min"}),
        ("gap-allowed-by-default", "Readings every 5 minutes: 15 minutes are allowed by default",
         [logger("a", 5, **shorter)], CONFORMS, {}),
        ("gap-too-long-by-default", "Readings every 5 minutes and a gap of 20", [logger("a", 5, **short)], OPEN, {}),
        ("gap-above-an-hour",
         "Readings every 30 minutes and a gap of 90: three intervals are allowed by default, however long they are",
         [logger("a", 5, 24, 1800, silent=(6, 7.5))], CONFORMS, {}),
        ("late-start", "Asked from the beginning, logged from the third hour on", [logger("a", 5, 4, delay=7200)], OPEN,
         {"from": at(0), "until": at(6)}),
        ("before-the-period", "25 °C before the period that is asked about", [logger("a", excursion(25, 0, 2), 12)],
         CONFORMS, {"from": at(3), "until": at(12)}),
        ("one-begins-later",
         "The period begins with the first reading of any logger; the other begins three hours later",
         [logger("a", 5, 3, delay=10800), logger("b", 5)], {"a": OPEN, "b": CONFORMS}, {}),
    ):
        yield required(name, about, "by definition of max_gap and of the period", subjects, decision, 2, **wording)

    lost = excursion(NO_PROBE, 3, 9)
    two, one = (
        [logger(name, t, 12) for name, t in zip("abcd", curves)]
        for curves in ((5, 5, lost, lost), (5, 5, 5, lost))
    )
    for name, about, subjects, decision, of in (
        ("two-of-four-excluded", "Two of four loggers lose their probes for six hours; one may fail", two, OPEN,
         "consensus"),
        ("two-of-four-excluded-each", "The same four, and each is asked", two,
         {"a": CONFORMS, "b": CONFORMS, "c": OPEN, "d": OPEN}, "each_instrument"),
        ("one-of-four-excluded", "One of four loggers loses its probe for six hours; one may fail", one, CONFORMS,
         "consensus"),
    ):
        yield required(name, about, "logic: at most one of four fails", subjects, decision, 2, 1, PLAUSIBLE, of=of)


def excluded_evidence():
    source = "logic: an excluded reading is no evidence that a requirement held"
    steep = [{"quantity": "temperature", "unit": "K", "max_rate": 1, "per": "1min"}]
    four = [logger(name, alive(excursion(15, 3, 3 + 1 / 3))) for name in "abcd"]
    witnesses = (
        "Four loggers at 15 °C for 20 minutes, which an axiom about rates takes out. Which of the readings it takes "
        "is a convention; that the requirement held is not shown"
    )
    for of in ("consensus", "each_instrument"):
        yield required(f"rate-axiom-{of.partition('_')[0]}", witnesses, source, four, NOT_SHOWN, 4, 1, steep, of=of)
    yield required(
        "rate-axiom-long-gap",
        f"{witnesses}. A permitted gap of 30 minutes covers silence, not four witnesses to the contrary", source, four,
        NOT_SHOWN, 4, 1, steep, of="consensus", max_gap="30min",
    )

    limits = [{"quantity": "temperature", "unit": "Cel", "min": 2, "max": 8}]
    majority = [{"quantity": "temperature", "unit": "K", "agree_within": 1, "of": "median"}]
    still = [{"quantity": "temperature", "frozen": "30min"}]
    flicker = alive(lambda hour: 5.0)
    for name, about, subjects, decision, axioms in (
        ("limits-as-axiom", "The limits stand there as an axiom, too, and take out ten hours at 12 °C",
         [logger("a", excursion(12, 6, 16), 24)], OPEN, limits),
        ("limits-as-axiom-throughout", "Every reading is at 12 °C and taken out", [logger("a", 12, 10)], OPEN, limits),
        ("outvoted", "Two loggers at 5 °C take out the third, at 12 °C. It hung in another corner, and each is asked",
         [logger("a", 5), logger("b", 5), logger("c", 12)], {"a": CONFORMS, "b": CONFORMS, "c": OPEN}, majority),
        ("frozen", "A logger repeats one number for four of six hours",
         [logger("a", lambda hour: 5.0 if 1 <= hour < 5 else flicker(hour))], OPEN, still),
    ):
        yield required(name, about, source, subjects, decision, 4, axioms=axioms)
    yield required(
        "one-glitch",
        "A probe is lost for one reading. The gap of ten minutes is a permitted one; a stricter convention leaves it "
        "undecided, none calls it a failure",
        source, [logger("a", excursion(NO_PROBE, 3, 3.05))], {"in": [CONFORMS, OPEN]}, 4, axioms=PLAUSIBLE,
        judged={"in": ["VERIFIED", "INCONCLUSIVE"]},
    )


def faulty_meters():
    halfway = "halfway"

    def meter(name, temperature):
        if temperature is None:
            return instrument(name)
        return logger(name, 5, 3) if temperature == halfway else logger(name, temperature)

    for name, about, temperatures, decision, faulty in (
        ("one-dead", "One of three is dead", (5, 5, None), CONFORMS, 1),
        ("one-excluded", "One of three has no probe and is excluded", (5, 5, NO_PROBE), CONFORMS, 1),
        ("one-liar", "One of three says 15 °C", (5, 5, 15), CONFORMS, 1),
        ("one-stops", "One of three stops halfway", (5, 5, halfway), CONFORMS, 1),
        ("dead-and-liar", "One is dead, and one of the other two says 15 °C: two faults where one is allowed",
         (5, 15, None), OPEN, 1),
        ("excluded-and-dead", "One is excluded and one dead: two faults where one is allowed", (5, NO_PROBE, None),
         OPEN, 1),
        ("two-excluded", "Two of three are excluded", (5, NO_PROBE, NO_PROBE), OPEN, 1),
        ("two-warm-one-dead", "The two that live say 15 °C", (15, 15, None), FAILS, 1),
        ("two-warm-one-cold", "Two of three say 15 °C", (15, 15, 5), FAILS, 1),
        ("two-different-liars", "5, 15 and -15 °C: no two agree, so that more than one lies", (5, 15, -15), NOT_SHOWN,
         1),
        ("none-may-fail", "One of three is dead, and none may fail", (5, 5, None), OPEN, 0),
        ("two-of-five", "One of five is dead and one lies; two may", (5, 5, 5, 15, None), CONFORMS, 2),
    ):
        meters = [meter(letter, t) for letter, t in zip("abcde", temperatures)]
        yield required(
            name, about, "logic: at most max_faulty of the listed instruments are silent, excluded or lying", meters,
            decision, 5, faulty, PLAUSIBLE, of="consensus", instruments=[each["id"] for each in meters],
        )


# ---- Requirements: the shapes of cold chains ----


def daily(swing):
    return lambda hour: 5 + swing * math.sin(2 * math.pi * hour / 24)


def cold_chain():
    day = daily(1.5)
    for name, about, curve in (
        ("daily-swing", "Three days between 3.5 and 6.5 °C", day),
        ("daily-swing-too-wide", "Three days between 1.2 and 8.8 °C", daily(3.8)),
        ("daily-swing-close",
         "Three days between 2.15 and 7.85 °C: one error moves the record towards one of the limits", daily(2.85)),
        ("door-left-open", "45 minutes at 11 °C on the second day",
         lambda hour: 11 if 30 <= hour < 30.75 else day(hour)),
        ("slight-excursion", "An hour at 8.2 °C: too little to be sure with u = 0.17 K", excursion(8.2, 30, 31)),
        ("frozen-vaccine", "An hour at 0.5 °C", lambda hour: 0.5 if 50 <= hour < 51 else day(hour)),
        ("failed-refrigerator", "It warms by 1 K in an hour from the third day on",
         lambda hour: day(hour) + max(0, hour - 54)),
    ):
        subject = logger("a", curve, 72, 900)
        yield required(
            name, about, "JCGM 106, 8.3; scipy.stats", [subject], decide(subject["series"][0]["values"], 0.17),
        )

    room = [*(logger(name, 5, 24) for name in "abc"), logger("door", daily(4.5), 24)]
    fine = {name: CONFORMS for name in "abc"}
    yield required(
        "warm-corner", "The logger at the door reaches 9.5 °C, three others are fine, and each is asked",
        "by definition", room, {**fine, "door": FAILS},
    )
    yield required(
        "warm-corner-not-asked", "The same room; the requirement lists the other three", "by definition", room, fine,
        instruments=list("abc"),
    )

    climate = instrument(
        "a", readings("temperature", "Cel", [5.0] * 73, 0.17, 300), readings("humidity", "%", [72.0] * 73, 1.5, 300),
    )
    dry = {**requirement(-math.inf, 65, quantity="humidity", unit="%"), "id": "dry"}
    decisions = {"storage": {"a": decide([5.0], 0.17)}, "dry": {"a": decide([72.0], 1.5, -math.inf, 65)}}
    yield case(
        "two-requirements", "The temperature is kept and the humidity is not; one failure falsifies",
        "JCGM 106, 8.3; scipy.stats", [climate], {"verdict": "FALSIFIED", "requirements": decisions},
        {"requirements": [requirement(), dry]},
    )


def worst_day(subject):
    """The highest mean kinetic temperature of any 24 hours, with the 83.144 kJ/mol of the pharmacopoeias. By the
    readings, and by integration of the curve between them."""
    series = subject["series"][0]
    rates, steps = np.exp(-83144 / 8.3144 / (np.array(series["values"]) + 273.15)), 86400 // series["interval"]
    days = [rates[i : i + steps + 1] for i in range(len(rates) - steps)]
    discrete, integral = max(np.mean(day[1:]) for day in days), max(integrate.trapezoid(day) / steps for day in days)
    return same(*(83144 / 8.3144 / -math.log(rate) - 273.15 for rate in (discrete, integral)), within=0.005)


def excused_excursions():
    def allowance(hours=24, highest=8.0):
        return [
            {"up_to": 15, "for": f"{hours}h", "mean_kinetic_temperature": {"max": round(highest, 2), "window": "24h"}}
        ]

    def kept(curve):
        return logger("a", curve, 72, 600, u=0.02)

    short, long = kept(excursion(12, 30, 34)), kept(excursion(14, 30, 40))
    kinetic = worst_day(short)
    for name, about, subject, decision, allowed in (
        ("excused", f"Four hours at 12 °C: a mean kinetic temperature of {kinetic:.2f} °C in the worst day", short,
         CONFORMS, allowance()),
        ("too-warm-for-too-long", f"Ten hours at 14 °C: {worst_day(long):.2f} °C in the worst day", long, FAILS,
         allowance()),
        ("kinetic-limit-above", f"Four hours at 12 °C, and a limit 0.15 K above the {kinetic:.2f} °C of the worst day",
         short, CONFORMS, allowance(highest=kinetic + 0.15)),
        ("kinetic-limit-below", f"Four hours at 12 °C, and a limit 0.15 K below the {kinetic:.2f} °C of the worst day",
         short, FAILS, allowance(highest=kinetic - 0.15)),
        ("warmer-than-excused", "Half an hour at 16 °C where 15 are excused", kept(excursion(16, 30, 30.5)), FAILS,
         allowance()),
        ("longer-than-excused", "Three hours at 9 °C where two are excused", kept(excursion(9, 30, 33)), FAILS,
         allowance(2)),
        ("cold-is-not-excused", "An hour at 1 °C: only warmth is excused", kept(excursion(1, 30, 31)), FAILS,
         allowance()),
    ):
        yield required(name, about, "USP <1079.2>; scipy.integrate", [subject], decision, allow=allowed)


# ---- Calibrations ----

H3_READINGS = [21.521, 22.012, 22.512, 23.003, 23.507, 23.999, 24.513, 25.002, 25.503, 26.010, 26.511]
H3_CORRECTIONS = [-0.171, -0.169, -0.166, -0.159, -0.164, -0.165, -0.156, -0.157, -0.159, -0.161, -0.160]


def corrected_readings():
    ramp = [(0.0, 0.1, 0.1), (10.0, 0.3, 0.1)]
    drifted = GTC.ureal(0, 0.05) + GTC.ureal(0, GTC.tb.uniform(0.12))
    line = GTC.ta.line_fit([t - 20 for t in H3_READINGS], H3_CORRECTIONS)
    at_20, at_30 = line.intercept, line.intercept + 10 * line.slope
    published((at_30.x, "-0.1494"), (at_30.u, "0.0041"))
    fitted = certificate([(20.0, at_20.x, 2 * at_20.u), (30.0, at_30.x, 2 * at_30.u)])
    for name, about, source, reading, calibration, value, (low, high) in (
        ("correction-between-points", "Corrections of 0.1 K at 0 °C and 0.3 K at 10 °C, read at 5 °C",
         "GUM 3.2.4; numpy", 5.0, certificate(ramp), 5 + np.interp(5, [0, 10], [0.1, 0.3]), (0.05, 0.05)),
        ("drift-of-a-year", "The same a year after the calibration, with a drift of at most 0.12 K in a year",
         "GUM 4.3.7; GTC", 5.0, certificate(ramp, date="2025-01-01", drift="0.12/a"), 5.2, (drifted.u, drifted.u)),
        ("gum-h3-corrected", "The thermometer of GUM H.3 at 30 °C: the correction is -0.1494 °C with 0.0041 °C",
         "GUM H.3.4; GTC", 30.0, fitted, 30 + at_30.x, (at_30.u, at_30.u)),
        ("gum-h3-halfway",
         "The same between two points. A range, because the uncertainty there is a convention between both",
         "GUM H.3; GTC", 25.0, fitted, 25 + (at_20.x + at_30.x) / 2, (at_20.u, at_30.u)),
    ):
        # The margin lets years have 365 or 365.25 days.
        u, U = (between(k * low, k * high, margin=0.002 * k * high) for k in (1, coverage()))
        subject = instrument("a", readings("temperature", "Cel", [reading]), calibration=calibration)
        yield estimated(name, about, source, [subject], {"value": value, "u": u, "U": U})


def corrected_requirements():
    def corrected(correction, **more):
        return certificate([(0.0, correction, 0.1), (20.0, correction, 0.1)], **more)

    drift = {"date": "2025-01-01", "drift": "0.5/a"}
    overdue = {**drift, "due": "2025-07-01"}
    after_a_year = math.hypot(0.05, GTC.tb.uniform(0.5))
    for name, about, reading, calibration, decision, judged in (
        ("correction-condemns", "7.9 °C is read, and 8.3 °C was", 7.9, corrected(0.4), decide([8.3], 0.05), None),
        ("correction-acquits", "8.2 °C is read, and 7.8 °C was", 8.2, corrected(-0.4), decide([7.8], 0.05), None),
        ("drift-undecided",
         "7.75 °C with U = 0.1 K conforms on the day of the calibration, and is undecided after a year of drift", 7.75,
         corrected(0.0, **drift), decide([7.75], after_a_year), None),
        ("overdue-near-limit",
         "The same, and the next calibration was due half a year ago: undecided by the drift alone", 7.75,
         corrected(0.0, **overdue), decide([7.75], after_a_year), None),
        ("overdue-far-from-limit",
         "5 °C by a logger whose next calibration was due half a year ago. Some accept it with a remark and some not "
         "at all; nobody calls it a failure",
         5.0, corrected(0.0, **overdue), {"in": [CONFORMS, OPEN]}, {"in": ["VERIFIED", "INCONCLUSIVE"]}),
    ):
        yield required(
            name, about, "GUM 3.2.4 and 4.3.7; JCGM 106, 8.3; scipy.stats",
            [logger("a", reading, u=None, calibration=calibration)], decision, judged=judged,
        )


def one_reference():
    """Loggers that were calibrated with one reference share its error."""
    own, k = 0.15, coverage()

    def loggers(references, temperatures=(5.0,) * 4, scatter=(0.0,)):
        for name, reference, temperature in zip("abcd", references, temperatures):
            calibration = certificate(
                [(0.0, 0.0, 2 * own), (20.0, 0.0, 2 * own)], **({"shared": reference} if reference else {}),
            )
            yield instrument(
                name, readings("temperature", "Cel", np.round(temperature + np.array(scatter), 3)),
                calibration=calibration,
            )

    one_bath, scatter, flicker = ["bath-7"] * 4, (-0.1, 0.0, 0.1, 0.05, -0.05), (-0.01, 0.0, 0.01, 0.005, -0.005)
    alone = type_a(scatter, own)
    together = GTC.ureal(0, own) + sum(GTC.ureal(0, stats.sem(scatter)) for _ in range(4)) / 4
    apart = {
        "value": 5.1, "U": between(k * own, coverage(1) * math.hypot(own, 0.1), margin=0.001),
        "instruments": {name: {"agrees": False} for name in "ab"},
    }
    bound = "A range up to the interval of one"

    def ranged(smallest, largest, widest=k * own):
        return {
            "value": 5.0, "u": between(smallest, largest, margin=1e-6), "U": between(k * smallest, widest, margin=1e-6),
        }

    for name, about, subjects, expected in (
        ("one-bath", "Four loggers with U = 0.3 K (k = 2), all from one bath: their mean is as good as one of them",
         loggers(one_bath), ranged(own, own)),
        ("four-baths", f"The same from four baths: the mean is up to twice as good. {bound}", loggers([None] * 4),
         ranged(own / 2, own)),
        ("two-baths", f"Two from each of two baths: better by up to the root of two. {bound}",
         loggers(["bath-1", "bath-1", "bath-2", "bath-2"]), ranged(own / math.sqrt(2), own)),
        ("one-bath-and-scatter", f"Each scatters besides, and only that part becomes smaller. {bound}",
         loggers(one_bath, scatter=scatter), ranged(together.u, alone.u, coverage(alone.df) * alone.u)),
        ("one-bath-no-excuse",
         "Two from one bath differ by 0.2 K and scatter by 0.01 K. The error of the bath moves both, and cannot "
         "explain the difference",
         loggers(one_bath, (5.0, 5.2), flicker), apart),
    ):
        yield estimated(name, about, "GUM 5.2.2, note 1, and F.1.2.3; GTC", list(subjects), expected, 13)

    yield required(
        "one-bath-near-limit",
        "Four loggers from one bath at 7.8 °C: undecided, as one of them would be. Were they independent, they would "
        "conform",
        "JCGM 106, 8.3; scipy.stats", list(loggers(one_bath, (7.8,) * 4)), decide([7.8], own), 13, of="consensus",
    )

    compared = list(loggers(one_bath[:2], (5.0, 5.2), flicker))
    first, second = (GTC.ta.estimate(np.array(flicker) + level) for level in (5.0, 5.2))
    difference = second - first
    expanded = coverage(difference.df) * difference.u
    yield tested(
        "one-bath-compared", "Two loggers from one bath, one against the other: the error of the bath is in both, and cancels",
        "GUM F.1.2.3; GTC", compared, "equivalence",
        {"d(b)": difference.x, "U(b)": expanded, "En(b)": difference.x / expanded}, 13, {"reference": "a"}, tolerance=1e-6,
    )

    inlet, outlet = loggers(one_bath, (10.0, 14.0))
    for subject, quantity in ((inlet, "inlet"), (outlet, "outlet")):
        subject["series"][0]["quantity"] = quantity
    common = GTC.ureal(0, own)
    average = (10 + common + 14 + common) / 2
    yield case(
        "one-bath-derived",
        "The mean of two quantities, measured by probes from one bath, has the error of the bath in full",
        "GUM F.1.2.3; GTC", [inlet, outlet], {"derived": {"average": {"value": average.x, "u": average.u}}},
        {"derived": [{"quantity": "average", "unit": "Cel", "expression": "(inlet + outlet) / 2"}]}, 13, tolerance=0.01,
    )


# ---- Derived quantities ----

FUNCTIONS = {
    "sqrt": (GTC.sqrt, np.sqrt), "exp": (GTC.exp, np.exp), "ln": (GTC.log, np.log), "log10": (GTC.log10, np.log10),
    "sin": (GTC.sin, np.sin), "cos": (GTC.cos, np.cos), "tan": (GTC.tan, np.tan), "asin": (GTC.asin, np.arcsin),
    "acos": (GTC.acos, np.arccos), "atan": (GTC.atan, np.arctan), "abs": (GTC.magnitude, np.abs),
    "pow": (GTC.pow, np.power), "pi": (math.pi, math.pi),
}
UNCERTAIN, SIMULATED = ({name: pair[i] for name, pair in FUNCTIONS.items()} for i in (0, 1))


def propagated(expression, inputs):
    """The law of propagation (GUM 5.1.2): the expression, evaluated with uncertain numbers."""
    return eval(expression, {**UNCERTAIN, **{name: GTC.ureal(x, u) for name, (x, u, _) in inputs.items()}})


def simulated(expression, inputs, rectangular=()):
    """Propagation of distributions (JCGM 101); normal ones if nothing else is said."""
    random, draws = np.random.default_rng(101), {}
    for name, (x, u, _) in inputs.items():
        half = u * math.sqrt(3)
        draws[name] = random.uniform(x - half, x + half, DRAWS) if name in rectangular else random.normal(x, u, DRAWS)
    return eval(expression, {**SIMULATED, **draws})


def outcome(expression, inputs, rectangular=()):
    """The answers of both ways. Where the first-order law is off by more than a tenth, only the distributions are right
    (GUM 5.1.2, note). The slack is for the scatter of ten thousand draws."""
    law, draws = propagated(expression, inputs), simulated(expression, inputs, rectangular)
    (low, high), spread = np.quantile(draws, [0.025, 0.975]), np.std(draws)
    slack = 0.03 * (high - low) / 2
    expected = {"value": between(law.x, np.mean(draws), margin=0.03 * spread), "u": near(spread, 0.03)}
    if abs(law.u - spread) < 0.1 * spread:
        expected["u"] = between(law.u, spread, margin=0.01 * spread)
        expected["U"] = between(coverage() * law.u, (high - low) / 2, margin=slack)
    return {**expected, "interval": [between(low, margin=slack), between(high, margin=slack)]}


def sources(inputs):
    """One instrument for each input quantity, so that they are independent."""
    return [
        instrument(f"of-{name.replace('_', '-')}", readings(name, unit, [x], u))
        for name, (x, u, unit) in inputs.items()
    ]


def derived(name, about, source, inputs, results, subjects=None, rectangular=()):
    """`inputs` is name: (value, standard uncertainty, unit), `results` is name: (unit, expression)."""
    asked = [
        {"quantity": result, "unit": unit, "expression": expression}
        for result, (unit, expression) in results.items()
    ]
    expected = {result: outcome(expression, inputs, rectangular) for result, (_, expression) in results.items()}
    return case(
        name, about, f"{source}; GTC; numpy", subjects or sources(inputs), {"derived": expected}, {"derived": asked},
    )


END_GAUGE = {
    "standard_length": (50000623.0, 25.0, "nm"), "difference": (215.0, 9.7, "nm"),
    "expansion_difference": (0.0, 0.58e-6, "K-1"), "deviation": (-0.1, 0.41, "K"),
    "expansion": (11.5e-6, 1.2e-6, "K-1"), "temperature_difference": (0.0, 0.029, "K"),
}
END_GAUGE_LENGTH = (
    "standard_length + difference - standard_length * (expansion_difference * deviation + expansion * "
    "temperature_difference)"
)
WEIGHT = {
    "reference": (100000.0, 0.050, "mg"), "added": (1.234, 0.020, "mg"),
    "air_deviation": (0.0, 0.1 / math.sqrt(3), "kg/m3"), "weight_density": (8000.0, 1000 / math.sqrt(3), "kg/m3"),
    "reference_density": (8000.0, 50 / math.sqrt(3), "kg/m3"),
}
WEIGHT_MASS = "(reference + added) * (1 + air_deviation * (1 / weight_density - 1 / reference_density))"
LOSS = "real * real + imaginary * imaginary"


def reflection(x):
    return {"real": (x, 0.005, "1"), "imaginary": (0.0, 0.005, "1")}


def check_derived():
    """What was published of these examples, and what is known of their distributions."""
    published((propagated(END_GAUGE_LENGTH, END_GAUGE).u, "32"), (np.std(simulated(END_GAUGE_LENGTH, END_GAUGE)), "34"))
    same(0.0539, propagated(WEIGHT_MASS, WEIGHT).u, within=0.002)
    same(
        0.0754, np.std(simulated(WEIGHT_MASS, WEIGHT, ("air_deviation", "weight_density", "reference_density"))),
        within=0.005,
    )
    for x, digits in ((0.0, "50"), (0.010, "112")):
        squares = stats.ncx2(2, (x / 0.005) ** 2) if x else stats.chi2(2)
        published((25 * squares.std(), digits))
        same(25e-6 * squares.std(), np.std(simulated(LOSS, reflection(x))), within=0.01)
    product = simulated("x * y", {"x": (0.0, 1.0, "1"), "y": (0.0, 1.0, "1")})
    same(0.025, integrate.quad(lambda z: special.k0(z) / math.pi, np.quantile(product, 0.975), 50)[0], within=0.02)


def derived_quantities():
    check_derived()
    half = {"x": (0.5, 0.01, "1")}
    calls = {f"y_{name}": ("1", f"{name}(x)") for name in FUNCTIONS if name not in ("pow", "pi", "abs")}
    calls |= {"y_pow": ("1", "pow(x, 3)"), "y_abs": ("1", "abs(-x)")}
    four = {f"x{i}": (0.0, 1.0, "1") for i in range(1, 5)}
    for name, about, source, inputs, results in (
        ("density", "Mass by volume", "GUM 5.1.2", {"mass": (100.0, 0.05, "g"), "volume": (12.5, 0.02, "cm3")},
         {"density": ("g/cm3", "mass / volume")}),
        ("circle",
         "The diameter stands there twice and is one quantity: its uncertainty counts twice, not by the root of two",
         "GUM 5.1.2", {"diameter": (20.0, 0.05, "mm")}, {"area": ("mm2", "pi / 4 * diameter * diameter")}),
        ("amplification", "A ratio of powers in decibels", "GUM 5.1.2",
         {"power_in": (1.0, 0.01, "mW"), "power_out": (250.0, 5.0, "mW")},
         {"amplification": ("1", "10 * log10(power_out / power_in)")}),
        ("functions", "Each function at 0.5 with u = 0.01", "GUM 5.1.2", half, calls),
        ("gum-h1",
         "Calibration of an end gauge: 32 nm to first order, 34 nm with the second. The degrees of freedom of the "
         "inputs cannot be stated here",
         "GUM H.1", END_GAUGE, {"length": ("nm", END_GAUGE_LENGTH)}),
        ("jcgm-101-normal", "Sum of four normal quantities: 0 ± 3.92", "JCGM 101, 9.2.2", four,
         {"y": ("1", "x1 + x2 + x3 + x4")}),
        ("jcgm-101-mass",
         "Calibration of a weight in air. To first order the density of air does not matter, in truth it does: 0.075 "
         "mg, not 0.054 mg. Normal distributions instead of rectangular ones, which cannot be stated here",
         "JCGM 101, 9.3", WEIGHT, {"mass": ("mg", WEIGHT_MASS)}),
        ("jcgm-101-loss-at-zero", "Comparison loss at zero, u = 50e-6: to first order it would be exactly 0",
         "JCGM 101, 9.4.2; scipy.stats", reflection(0.0), {"loss": ("1", LOSS)}),
        ("jcgm-101-loss-near-zero", "Comparison loss near zero, u = 112e-6: to first order it would be 100e-6",
         "JCGM 101, 9.4.2; scipy.stats", reflection(0.010), {"loss": ("1", LOSS)}),
        ("product-at-zero", "Both factors are 0 ± 2: to first order the product would be exactly 0",
         "GUM 5.1.2, note; scipy.special", {"x": (0.0, 1.0, "1"), "y": (0.0, 1.0, "1")}, {"product": ("1", "x * y")}),
    ):
        yield derived(name, about, source, inputs, results)

    for name, about, source, widths in (
        ("jcgm-101-rectangular", "Sum of four rectangular quantities, which are drifts of a year here: 0 ± 3.88",
         "JCGM 101, 9.2.3", (1.0, 1.0, 1.0, 1.0)),
        ("jcgm-101-one-dominates", "One of the four is ten times as wide: 0 ± 17.0. Taken as normal it would be ± 19.9",
         "JCGM 101, 9.2.4", (1.0, 1.0, 1.0, 10.0)),
    ):
        inputs = {f"x{i}": (0.0, width, "1") for i, width in enumerate(widths, 1)}
        drifting = []
        for x, (_, u, unit) in inputs.items():
            calibration = certificate(
                [(-1.0, 0.0, 1e-4), (1.0, 0.0, 1e-4)], unit, "2025-01-01", drift=f"{u * math.sqrt(3):.6f}/a",
            )
            drifting.append(instrument(f"of-{x}", readings(x, unit, [0.0]), calibration=calibration))
        yield derived(name, about, source, inputs, {"y": ("1", "x1 + x2 + x3 + x4")}, drifting, inputs)


H2 = {
    "voltage": ("V", [5.007, 4.994, 5.005, 4.990, 4.999]),
    "current": ("A", [19.663e-3, 19.639e-3, 19.640e-3, 19.685e-3, 19.678e-3]),
    "phase": ("rad", [1.0456, 1.0438, 1.0468, 1.0428, 1.0433]),
}
H2_RESULTS = {  # with the published standard uncertainty
    "resistance": ("Ohm", "voltage / current * cos(phase)", 0.071),
    "reactance": ("Ohm", "voltage / current * sin(phase)", 0.295),
    "impedance": ("Ohm", "voltage / current", 0.236),
}

# Minutes until the middle of a count, and counts.
H4_STANDARD = [(243.74, 15380), (984.53, 14978), (1723.87, 14394), (2463.17, 13254), (3217.56, 12516), (3956.83, 11058)]
H4_SAMPLE = [(367.37, 41432), (1107.66, 38706), (1846.99, 35860), (2586.28, 32238), (3340.68, 29640), (4079.94, 26356)]
H4_BLANK = np.array([4054, 3922, 4200, 3830, 3956, 3980])
H4_KNOWN = {
    "standard_activity": (0.1368, 0.0018, "Bq/g"), "standard_mass": (5.0192, 0.0050, "g"),
    "sample_mass": (5.0571, 0.0010, "g"),
}
H4_ACTIVITY = "standard_activity * standard_mass / sample_mass * sample_rate / standard_rate"


def simultaneous(name, about, source, observed, results, known=None):
    """Quantities that one instrument observed at the same times, so that their means are correlated. Two ways are right
    (GUM H.2.4): the means with their covariance, and the result of each observation."""
    known = known or {}
    means = dict(zip(observed, GTC.ta.multi_estimate_real([values for _, values in observed.values()])))
    fixed = {quantity: GTC.ureal(x, u) for quantity, (x, u, _) in known.items()}
    expected = {}
    for result, (_, expression, uncertainty) in results.items():
        first = eval(expression, {**UNCERTAIN, **means, **fixed})
        each = [
            eval(expression, {**UNCERTAIN, **fixed, **dict(zip(observed, row))})
            for row in zip(*(values for _, values in observed.values()))
        ]
        second = sum(each) / len(each) + GTC.ureal(0, stats.sem([GTC.value(one) for one in each]))
        same(uncertainty, first.u, within=0.01)  # the GUM rounds on the way
        margin, factors = 0.002 * first.u, (coverage(first.df), coverage(math.floor(first.df + 1e-6)))
        expected[result] = {
            "value": between(first.x, second.x, margin=margin), "u": between(first.u, second.u, margin=margin),
            "U": between(*(k * u for k in factors for u in (first.u, second.u)), margin=margin),
        }
    subjects = [
        instrument("meter", *(readings(quantity, unit, values) for quantity, (unit, values) in observed.items())),
        *sources(known),
    ]
    asked = [
        {"quantity": result, "unit": unit, "expression": expression}
        for result, (unit, expression, _) in results.items()
    ]
    return case(name, about, f"{source}; GTC", subjects, {"derived": expected}, {"derived": asked})


def correlated_quantities():
    yield simultaneous(
        "gum-h2",
        "Resistance, reactance and impedance from five simultaneous observations: 127.732, 219.847 and 254.260 Ohm, "
        "with four degrees of freedom",
        "GUM H.2", H2, H2_RESULTS,
    )

    def rate(observed):
        """Net counts per minute, corrected for the decay of radon."""
        minutes, counts = np.transpose(observed)
        return (counts - H4_BLANK) / 60 * np.exp(1.25894e-4 * minutes)

    standard, sample = rate(H4_STANDARD), rate(H4_SAMPLE)
    published((np.mean(standard), "206.09"), (np.mean(sample), "652.60"))
    rates = {"standard_rate": ("min-1", standard), "sample_rate": ("min-1", sample)}
    yield simultaneous(
        "gum-h4",
        "Activity of radon in water against a standard, from six cycles with correlated rates: 0.4300 Bq/g with "
        "0.0083, or 0.4304 with 0.0084",
        "GUM H.4", rates, {"activity": ("Bq/g", H4_ACTIVITY, 0.0083)}, H4_KNOWN,
    )
    yield separate_meters()
    yield derived_from_derived()
    yield one_balance()


def separate_meters():
    """Nothing tells whether meters that state no times read together, so the wider answer counts."""
    means = dict(zip(H2, GTC.ta.multi_estimate_real([values for _, values in H2.values()])))
    apart = {quantity: GTC.ta.estimate(values) for quantity, (_, values) in H2.items()}
    expected = {}
    for result, (_, expression, _) in H2_RESULTS.items():
        together, alone = (eval(expression, {**UNCERTAIN, **inputs}) for inputs in (means, apart))
        expected[result] = {"value": together.x, "u": {"min": 0.999 * max(together.u, alone.u)}}
    subjects = [
        instrument(f"of-{quantity}", readings(quantity, unit, values)) for quantity, (unit, values) in H2.items()
    ]
    asked = [
        {"quantity": result, "unit": unit, "expression": expression}
        for result, (unit, expression, _) in H2_RESULTS.items()
    ]
    return case(
        "gum-h2-separate-meters", "Three meters that may have read together, or not: never less than either way gives",
        "GUM H.2; GTC", subjects, {"derived": expected}, {"derived": asked},
    )


def derived_from_derived():
    """What two intermediate results have in common stays common."""
    inputs = {"a": (10.0, 0.1, "m"), "b": (4.0, 0.03, "m")}
    a, b = (GTC.ureal(x, u) for x, u, _ in inputs.values())
    steps = {
        "both": ("m", "a + b", a + b), "again_b": ("m", "both - a", b), "ratio": ("1", "a / b", a / b),
        "area": ("m2", "a * b", a * b), "square": ("m2", "ratio * area", a * a),
    }
    expected = {name: {"value": near(result.x, 1e-3), "u": near(result.u, 0.005)} for name, (_, _, result) in steps.items()}
    asked = [{"quantity": name, "unit": unit, "expression": text} for name, (unit, text, _) in steps.items()]
    return case(
        "derived-from-derived", "(a + b) - a is b, and a / b times a b is a squared, with their uncertainties",
        "GUM 5.2; GTC", sources(inputs), {"derived": expected}, {"derived": asked},
    )


def one_balance():
    """Two loads on one balance, whose stated accuracy may be one error in both."""
    loads = {"first": 100.0, "second": 40.0}
    error = GTC.ureal(0, 0.1)
    total = (loads["first"] + error) + (loads["second"] + error)
    apart = GTC.ureal(loads["first"], 0.1) - GTC.ureal(loads["second"], 0.1)
    subjects = [instrument("balance", *(readings(name, "g", [x], 0.1) for name, x in loads.items()))]
    return case(
        "one-balance", "One error may be in both loads: it adds up in their sum, and is not sure to leave their difference",
        "GUM 5.2.2, 5.2.4; GTC", subjects,
        {"derived": {"total": {"value": total.x, "u": total.u}, "net": {"value": apart.x, "u": apart.u}}},
        {"derived": [
            {"quantity": "total", "unit": "g", "expression": "first + second"},
            {"quantity": "net", "unit": "g", "expression": "first - second"},
        ]}, tolerance=0.01,
    )


# ---- Statistical tests ----


def table(nist, name):
    """The observations of a file of NIST's Statistical Reference Datasets; they begin in line 61."""
    rows = (nist / f"{name}.dat").read_text().splitlines()[60:]
    return np.array([row.split() for row in rows if row.strip()], float)


def certified(nist, name, label, column=-1):
    """A number, by default the last, of the first line that has this label."""
    line = next(line for line in (nist / f"{name}.dat").read_text().splitlines() if label in line)
    return float(re.findall(r"[-+]?\d+\.\d+(?:E[-+]\d+)?", line)[column])


def grouped(nist, name):
    rows = table(nist, name)
    return [rows[rows[:, 0] == group, 1] for group in np.unique(rows[:, 0])]


def probes(groups, quantity, unit):
    return [instrument(f"group-{i}", readings(quantity, unit, group)) for i, group in enumerate(groups, 1)]


def analyses_of_variance(nist):
    for name, about, quantity, unit in (
        ("SiRstv", "Resistivity of a silicon wafer by five probes", "resistivity", "Ohm.cm"),
        ("AtmWtAg", "Atomic weight of silver by two instruments; seven leading digits are constant", "atomic_weight",
         "1"),
        ("SmLs01", "Nine treatments, simulated", "response", "1"),
    ):
        groups = grouped(nist, name)
        f, p = stats.f_oneway(*groups)
        expected = {
            "f": same(certified(nist, name, "Between "), f), "p_value": p if p > 1e-9 else between(0.0, 1e-9),
            "r_squared": certified(nist, name, "Certified R-Squared"),
        }
        yield tested(
            f"nist-{name.lower()}", f"{about}: certified analysis of variance", f"NIST StRD {name}; scipy.stats",
            probes(groups, quantity, unit), "anova", expected,
        )
    f, p = stats.f_oneway(*zener_days())
    yield tested(
        "gum-h5", "Ten days of a Zener voltage standard: 2.26, or 2.25 with the rounded figures of the example",
        "GUM H.5; scipy.stats", probes(zener_days(), "voltage", "V"), "anova", {"f": f, "p_value": p}, tolerance=1e-4,
    )


def regressions(nist):
    def paired(name, y, y_values, x, x_values, unit):
        return instrument(name, readings(y, unit, y_values, every=60), readings(x, unit, x_values, every=60))

    ozone, reference = table(nist, "Norris").T
    fit = stats.linregress(reference, ozone)
    slope, intercept = (certified(nist, "Norris", label, 0) for label in ("B1  ", "B0  "))
    expected = {
        "slope": same(slope, fit.slope), "intercept": same(intercept, fit.intercept),
        "r_squared": same(certified(nist, "Norris", "R-Squared"), fit.rvalue**2),
    }
    monitor = paired("monitor", "ozone", ozone, "ozone_reference", reference, "[ppb]")
    yield tested(
        "nist-norris", "Calibration of an ozone monitor: certified regression", "NIST StRD Norris; scipy.stats",
        [monitor], "regression", expected, parameters={"x_quantity": "ozone_reference"},
    )
    two = [
        instrument(name, readings("ozone", "[ppb]", values, every=60))
        for name, values in (("monitor", ozone), ("reference", reference))
    ]
    yield tested(
        "nist-norris-correlation", "The same as a correlation of two instruments", "NIST StRD Norris; scipy.stats", two,
        "correlation", {"r": fit.rvalue},
    )

    above_20 = np.round(np.array(H3_READINGS) - 20, 3)
    line = stats.linregress(above_20, H3_CORRECTIONS)
    published((line.slope, "0.00218"), (line.intercept, "-0.1712"), (line.stderr, "0.00067"))
    thermometer = paired("thermometer", "correction", H3_CORRECTIONS, "above_20", above_20, "K")
    yield tested(
        "gum-h3", "Correction of a thermometer against its reading, counted from 20 °C: 0.00218 and -0.1712",
        "GUM H.3; scipy.stats", [thermometer], "regression",
        {"slope": line.slope, "intercept": line.intercept, "r_squared": line.rvalue**2},
        parameters={"x_quantity": "above_20"},
    )


def comparisons_of_means(nist):
    one = stats.ttest_1samp(GUM_4_4_3, 100)
    yield tested(
        "t-test-one", "Are the twenty temperatures of GUM 4.4.3 compatible with 100 °C?", "GUM 4.4.3; scipy.stats",
        probes([GUM_4_4_3], "temperature", "Cel"), "t_test", {"t": one.statistic, "p_value": one.pvalue, "df": 19},
        parameters={"mu": 100.0},
    )
    silver = grouped(nist, "AtmWtAg")
    two = stats.ttest_ind(*silver)
    same(certified(nist, "AtmWtAg", "Between "), two.statistic**2)
    yield tested(
        "t-test-two", "Two instruments with a common variance: t² is the certified F", "NIST StRD AtmWtAg; scipy.stats",
        probes(silver, "atomic_weight", "1"), "t_test", {"t": two.statistic, "p_value": two.pvalue, "df": 46},
        parameters={"equal_variance": True},
    )


# ---- The file ----

TOPICS = [
    repeated_readings, one_instrument, several_instruments, other_methods, without_accuracy, memory, guard_bands,
    conformity_examples, narrow_limits, exact_limits, units, different_moments, gaps, excluded_evidence, faulty_meters,
    cold_chain, excused_excursions, corrected_readings, corrected_requirements, one_reference, derived_quantities,
    correlated_quantities,
]
TOPICS_OF_NIST = [grouped_readings, analyses_of_variance, regressions, comparisons_of_means]


def tidy(value):
    """Plain Python values with at most 12 significant digits."""
    if isinstance(value, dict):
        return {key: tidy(each) for key, each in value.items()}
    if isinstance(value, (list, tuple, np.ndarray)):
        return [tidy(each) for each in value]
    if isinstance(value, (float, np.floating)):
        return float(f"{value:.12g}")
    return value.item() if isinstance(value, np.generic) else value


def written(cases):
    """JSON with an indent of 1; a list of numbers stays on one line."""
    text = json.dumps(tidy(cases), indent=1, ensure_ascii=False, allow_nan=False)
    return re.sub(r"\[\s+([-+\d.e,\s]+?)\s+\]", lambda found: f"[{' '.join(found[1].split())}]", text) + "\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("nist", type=Path, help="folder with SiRstv.dat, AtmWtAg.dat, SmLs01.dat and Norris.dat")
    nist = parser.parse_args().nist
    cases = [each for topic in TOPICS for each in topic()] + [each for topic in TOPICS_OF_NIST for each in topic(nist)]
    assert len({each["id"] for each in cases}) == len(cases), "two cases have one id"
    Path(__file__).with_name("cases.json").write_text(written(cases), encoding="utf-8")
    print(f"{len(cases)} cases")


if __name__ == "__main__":
    main()
