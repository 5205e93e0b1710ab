use super::*;

/// What each place understands, as `code=spelling|spelling;…`. A new spelling can change the rows of a file or a
/// finding, so it must be added here too.
#[rustfmt::skip]
const UNDERSTOOD: [(Place, &str); 7] = [
    (Place::File, "Pa=Pa;hPa=hPa;kPa=kPa;MPa=MPa;bar=bar;mbar=mbar;[psi]=psi;mm[Hg]=mmHg;[in_i'Hg]=inHg;\
        V=V|Volts;mV=mV;kV=kV;A=A;mA=mA;W=W;kW=kW;W.h=Wh;kW.h=kWh;Hz=Hz;Ohm=Ohm|Ω;g=g;mg=mg;\
        kg=kg;L=l|L;mL=ml|mL;m=m;mm=mm;cm=cm;km=km;um=µm;m/s=m/s;km/h=km/h;[ppm]=ppm;[ppb]=ppb;\
        lx=lux|Lux|lx;W/m2=W/m²|W/m2|W/m^2;mg/L=mg/L;ug/m3=µg/m³;uS/cm=µS/cm;s=s|sec;ms=ms;\
        min=min;h=h"),
    (Place::FileFolded, "Cel=c|℃|cel|celsius|celcius|centigrade;[degF]=f|℉|fahrenheit|farenheit;K=k|kelvin;\
        %=%|%rh|%rf|%hr|%rv|%ur"),
    (Place::Heading, "Cel=°c|degc|deg c|deg_c|celsius;[degF]=°f|degf|deg f|deg_f|fahrenheit"),
    (Place::Device, "Cel=c|°c|° c|℃|degc|deg c|cel;[degF]=f|°f|° f|℉|degf|deg f|far;%=pct|%rh|% rh|rh;\
        [lb_av]=lb|lbs;[oz_av]=oz;[oz_tr]=ozt;[car_m]=ct;[gr]=gn;[psi]=psi;[pH]=ph;[ppm]=ppm;\
        [in_i]=in;mm[Hg]=mmhg;deg=deg|°;dB=db;dB[mW]=dbm;g=g;kg=kg;s=s;1=rdng#|pcs"),
    (Place::Prefixed, "V=v|vdc|vac|v dc|v ac|vrms|vpp|volt|volts;A=a|adc|aac|a dc|a ac|arms|amp|amps;\
        Ohm=ohm|ohms|ohm4w|ohm2w|\u{3a9}|\u{2126};W=w|watt|watts;Hz=hz;s=sec|secs;g=gram|grams;\
        Pa=pa;bar=bar;L=l;l=l;C=coul;N.m=nm|n-m"),
    (Place::Json, "Cel=°C;[degF]=°F"),
    (Place::Advice, "Cel=celsius|degc|deg c;[degF]=°f|degf|fahrenheit;K=kelvin;V=volt|volts;A=amp|amps|ampere;\
        W=watt|watts;Ohm=ohm|ohms;Hz=hertz;[psi]=psi;[in_i'Hg]=inhg;1/min=rpm;%=%rh|% rh|percent;\
        [ppm]=ppm;[ppb]=ppb;[pH]=ph;lx=lux;s=sec|seconds;h=hour|hours;[mi_i]/h=mph;L/min=lpm"),
];

#[test]
fn each_place_understands_its_own_spellings_and_no_others() {
    for (place, listed) in UNDERSTOOD {
        let mut expected = Vec::new();
        for (code, written) in listed.split(';').map(|unit| unit.split_once('=').unwrap()) {
            expected.extend(written.split('|').map(|spelling| (spelling, code)));
        }
        let mut found: Vec<_> = spellings(place).collect();
        expected.sort_unstable();
        found.sort_unstable();
        assert_eq!(found, expected, "{place:?}");
    }
}

#[test]
fn a_spelling_has_one_code_unless_the_manifest_names_the_unit() {
    for (place, _) in UNDERSTOOD.into_iter().filter(|(place, _)| *place != Place::Prefixed) {
        for (spelling, code) in spellings(place) {
            assert_eq!(code_of(spelling, place), Some(code), "{spelling} in {place:?}");
        }
    }
    assert!(spells("L", "l", Place::Prefixed) && spells("L", "L", Place::Prefixed));
    assert_eq!([code_of("in", Place::File), code_of("mPa", Place::File)], [None, None]);
}
