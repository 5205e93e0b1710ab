//! Says what to write in place of a VISA address, which people copy from other programs for the bench.

/// Returns the form that works here, if the text is a VISA address.
pub fn visa_advice(text: &str) -> Option<String> {
    let (interface, rest) = text.trim().split_once("::")?;
    let interface = interface.to_ascii_uppercase();
    if interface.starts_with("ASRL") {
        return Some(
            "write the name that the host gives the serial port, and grant it as `serial`".to_owned(),
        );
    }
    if interface.starts_with("USB") || interface.starts_with("GPIB") {
        return Some(
            "plugins reach neither USB nor GPIB; use the device's network or serial port, or a gateway"
                .to_owned(),
        );
    }
    if !interface.starts_with("TCPIP") {
        return None;
    }
    // An IPv6 address has colons of its own.
    let host_end = rest.find(']').map(|bracket| bracket + 1).or(rest.find("::")).unwrap_or(rest.len());
    let (host, resource) = rest.split_at(host_end);
    let host = host.split(',').next().unwrap_or_default();
    let resource = resource.trim_start_matches(':').to_ascii_uppercase();
    if let Some(port) = resource.strip_suffix("::SOCKET") {
        return Some(format!("write it as `{host:.253}:{port:.5}`"));
    }
    let (protocol, grant) = if resource.starts_with("HISLIP") {
        ("HiSLIP", format!("`{host:.253}:4880`"))
    } else {
        ("VXI-11", "the port of its core channel".to_owned())
    };
    Some(format!(
        "most devices also have a raw socket, so try `{host:.253}:5025`; for {protocol} itself, use pyvisa in a Python \
         script, and grant {grant}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_address_gets_the_form_that_works() {
        for (address, advice) in [
            ("TCPIP0::10.0.0.7::5555::SOCKET", "write it as `10.0.0.7:5555`"),
            ("tcpip::[fe80::1]::5025::socket", "write it as `[fe80::1]:5025`"),
            ("TCPIP::meter::inst0::INSTR", "`meter:5025`; for VXI-11"),
            ("TCPIP::meter", "`meter:5025`; for VXI-11"),
            ("TCPIP::meter::hislip0::INSTR", "grant `meter:4880`"),
            ("ASRL3::INSTR", "serial port"),
            ("USB0::0x2A8D::0x0101::MY1::INSTR", "neither USB"),
        ] {
            assert!(visa_advice(address).unwrap().contains(advice), "{address}");
        }
        assert_eq!(visa_advice("[::1]:5025"), None);
    }
}
