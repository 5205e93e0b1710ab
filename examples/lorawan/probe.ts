// Turns LoRaWAN frames into readings with the device maker's decoder.

import { InvalidParameter, instrument, loss, uncertainty, vendorFunction } from "#inquisitor";

type Uplink = { bytes: number[]; fPort: number; recvTime: Date };
type Decoded = { data?: Record<string, unknown>; warnings?: string[]; errors?: string[] };

const decodeUplink = vendorFunction<(input: Uplink) => Decoded>("decoder.js", "decodeUplink");

/** The fields of the decoder's `data` that become readings, with the accuracies from the data sheet. */
const FIELDS = [
  { quantity: "temperature", accuracy: 0.3 },
  { quantity: "humidity", accuracy: 3 },
] as const;

/** Some decoders refuse a frame by throwing. That must not discard the other frames of the round. */
function decode(uplink: Uplink): Decoded {
  try {
    return decodeUplink(uplink) ?? { errors: ["no result"] };
  } catch (error) {
    return { errors: [String(error)] };
  }
}

export default instrument({
  quantities: { temperature: { unit: "Cel" }, humidity: { unit: "%" } },
  parameters: {
    column: { type: "string", default: "value", description: "The column with the frames" },
    port: { type: "integer", default: 2, description: "The port of a frame whose row has no `fPort`" },
  },

  *observe({ parameters, rows }) {
    for (const row of rows()) {
      const frame = row[parameters.column];
      // An uplink with only MAC commands has no payload.
      if (frame === null) continue;
      if (!(frame instanceof Uint8Array)) throw new InvalidParameter("column", "the source's `types` must declare this column as `bytes`");
      const time = row.time ?? row.received;
      if (!(time instanceof Date)) throw new Error("the source's `types` must declare `time: timestamp`");

      const { data, warnings, errors } = decode({ bytes: Array.from(frame), fPort: Number(row.fPort ?? parameters.port), recvTime: time });
      for (const warning of warnings ?? []) console.warn(warning);
      for (const { quantity, accuracy } of FIELDS) {
        const value = data?.[quantity];
        if (errors?.length) {
          yield loss(quantity, time, time, `the decoder refused a frame: ${errors.join("; ")}`);
        } else if (typeof value === "number" && Number.isFinite(value)) {
          yield { quantity, value, time, uncertainty: uncertainty(accuracy) };
        } else if (value !== undefined) {
          yield loss(quantity, time, time, `the decoder gave ${value}, which is not a number`);
        }
      }
    }
  },
});
