//! The types and traits that wasmtime generates from the WIT world `instrument-plugin`.

wasmtime::component::bindgen!({
    path: "../../../wit/1.0.0",
    world: "instrument-plugin",
    imports: {
        "inquisitor:instrument/substrate.columns": async | trappable,
        "inquisitor:instrument/substrate.[static]rows.open": async | trappable,
        "inquisitor:instrument/substrate.[method]rows.next": async | trappable,
        default: trappable,
    },
    exports: { default: async },
    require_store_data_send: true,
    with: {
        "inquisitor:instrument/substrate.rows": crate::world_v1::reader::Reader,
    },
});
