//! The keys, signatures and ciphers of version 3.

use std::time::Duration;

use inquisitor_sdk::testing::{Answer, damaged};
use serde_json::json;

use super::device::{ADDRESS, Device, assert_has, bytes, own, shown};
use crate::keys::{Cipher, Hash};

/// RFC 3414, A.3 has the first two. RFC 7860 has no vectors, so the others are its algorithm in Python's hashlib.
#[test]
fn a_password_gives_the_key_of_the_rfcs() {
    for (hash, key) in [
        (Hash::Md5, "526f5eed9fcce26f8964c2930787d82b"),
        (Hash::Sha1, "6695febc9288e36282235fc7151f128497b38f3f"),
        (Hash::Sha224, "0bd8827c6e29f8065e08e09237f177e410f69b90e1782be682075674"),
        (Hash::Sha256, "8982e0e549e866db361a6b625d84cccc11162d453ee8ce3a6445c2d6776f0f8b"),
        (
            Hash::Sha384,
            "3b298f16164a11184279d5432bf169e2d2a48307de02b3d3f7e2b4f36eb6f045\
             5a53689a3937eea07319a633d2ccba78",
        ),
        (
            Hash::Sha512,
            "22a5a36cedfcc085807a128d7bc6c2382167ad6c0dbc5fdff856740f3d84c099\
             ad1ea87a8db096714d9788bd544047c9021e4229ce27e4c0a69250adfcffbb0b",
        ),
    ] {
        let engine_id = bytes("000000000000000000000002");
        assert_eq!(hash.local_key(&hash.master_key("maplesyrup"), &engine_id), bytes(key));
    }
}

/// Case 2 of RFC 2202 and RFC 4231, cut to the lengths of RFC 3414 and RFC 7860.
#[test]
fn a_signature_is_the_beginning_of_an_hmac() {
    for (hash, signature) in [
        (Hash::Md5, "750c783e6ab0b503eaa86e31"),
        (Hash::Sha1, "effcdf6ae5eb2fa2d27416d5"),
        (Hash::Sha224, "a30e01098bc6dbbf45690f3a7e9e6d0f"),
        (Hash::Sha256, "5bdcc146bf60754e6a042426089575c75a003f089d273983"),
        (Hash::Sha384, "af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47e42ec3736322445e"),
        (
            Hash::Sha512,
            "164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd610270cd7ea250554\
             9758bf75c05a994a6d034f65f8f0e6fd",
        ),
    ] {
        assert_eq!(hash.signature(b"Jefe", b"what do ya want for nothing?").unwrap(), bytes(signature));
    }
}

/// RFC 3826 has no vectors, and takes its mode from NIST SP 800-38A. These begin the examples of CFB128 there.
#[test]
fn the_cipher_is_cfb_with_128_bits_and_no_padding() {
    let vector = bytes("000102030405060708090a0b0c0d0e0f");
    let plain = bytes("6bc1bee22e409f96e93d7e117393172a ae2d8a57");
    for (cipher, key, encrypted) in [
        (Cipher::Aes128, "2b7e151628aed2a6abf7158809cf4f3c", "3b3fd92eb72dad20333449f8e83cfb4a c8a64537"),
        (
            Cipher::Aes256,
            "603deb1015ca71be2b73aef0857d77811f352c073b6108d72d9810a30914dff4",
            "dc7e84bfda79164b7ecd8486985d3860 39ffed14",
        ),
    ] {
        assert_eq!(cipher.encrypt(&bytes(key), &vector, plain.clone()).unwrap(), bytes(encrypted));
        assert_eq!(cipher.decrypt(&bytes(key), &vector, bytes(encrypted)).unwrap(), plain);
    }
}

/// An exchange with Net-SNMP 5.9.3, by SHA-256 and AES-128, with the seed and the clock of a new bench.
const DISCOVERY: &str = "\
    303e020103301102043b266f80020300ffe30401040201030410300e0400020100020100040004000400301404000400a00e\
    02043b266f800201000201003000";
const REPORT: &str = "\
    3067020103301102043b266f80020300ffe3040100020103041c301a040c80001f88046578616d706c6502010102010e0400\
    040004003031040c80001f88046578616d706c650400a81f02043b266f800201000201003011300f060a2b060106030f0101\
    0400410101";
const REQUEST: &str = "\
    30818b020103301102043b266f81020300ffe3040107020103043f303d040c80001f88046578616d706c6502010102010e04\
    036164610418695f7df893f4d6317f2d64dae91819fcf57d64810f9f439c0408d3b0b204bb266f8104323b81c1db17f1f294\
    163ba37b93119924d0cd02aef8b56857f5e26908c5148e47bbdcfb61c4eebb62dd54b3224bc4d216eb45";
const RESPONSE: &str = "\
    30818c020103301102043b266f81020300ffe3040103020103043f303d040c80001f88046578616d706c6502010102010e04\
    03616461041848f4302de62dcd54ae1a73e078c5b10253134799caa721b30408c602c82dcced6e3d04334abcfb5f508ad363\
    5545ce445b381f7645d14b90b27896c6e5f172f39198491e7d3453f97aaba45f6bc801443141bd28cf3431";

fn exchange(response: Answer) -> String {
    let parameters = json!({
        "user": "ada",
        "auth_password": "open sesame",
        "privacy_password": "close sesame",
        "values": [{ "oid": own("1.0"), "quantity": "value" }],
    });
    let bench = Device::default().bench(parameters).udp(ADDRESS, move |request| {
        if request == bytes(DISCOVERY) {
            return bytes(REPORT).into();
        }
        assert_eq!(request, bytes(REQUEST));
        response.clone()
    });
    shown(bench.observe(json!({})))
}

#[test]
fn an_encrypted_answer_of_net_snmp_is_read_even_with_padding() {
    assert_eq!(exchange([bytes(RESPONSE), vec![0; 3]].concat().into()), "82 1");
}

#[test]
fn a_damaged_answer_is_never_taken() {
    let good = bytes(RESPONSE);
    let mut answers = Answer::silence();
    for seed in 0..1_000 {
        let answer = damaged(&good, seed);
        if !answer.starts_with(&good) {
            answers = answers.then_after(Duration::from_micros(1), answer);
        }
    }
    assert_has(&exchange(answers), "malformed");
}
