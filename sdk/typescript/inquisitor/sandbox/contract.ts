// The exports of the plugin contract for an instrument. The build makes this the beginning of the component.

import context from "inquisitor:instrument/context@1.0.0";
import kept from "inquisitor:instrument/state@1.0.0";
import substrate from "inquisitor:instrument/substrate@1.0.0";
import random from "wasi:random/random@0.2.0";
import { InvalidParameter, Unavailable } from "../errors.ts";
import type { Row, Value } from "../host.ts";
import { type Instrument, observe, type Reading } from "../instrument.ts";
import type { Listener } from "../listener.ts";
import { decode, encode } from "../values.ts";
import { TextDecoder, TextEncoder } from "./encoding.ts";
import { connect, now, openUdp, reason, request, sleep, type Variant } from "./network.ts";
import { messageWithStack } from "./stack.ts";

const BATCH = 8192;

/** The top level of each module runs during the build, when there is no host. */
let isOpen = false;

/** An instance has one session. If the session owned these, the engine would free a socket before its streams. */
const listeners = new Map<string, Listener>();

const logger = (level: string) => (...parts: unknown[]): void => {
  const shown = (part: unknown) => (typeof part === "object" && !(part instanceof Error) ? JSON.stringify(part) : String(part));
  if (isOpen) context.log(level, parts.map(shown).join(" "), []);
};
Object.assign(globalThis, {
  TextDecoder,
  TextEncoder,
  console: { debug: logger("debug"), log: logger("info"), info: logger("info"), warn: logger("warn"), error: logger("error") },
});

function* rows(): Iterable<Row> {
  try {
    const columns: string[] = substrate.columns().map(({ name }: { name: string }) => name);
    using reader = substrate.Rows.open({ columns, whereEqual: [], fromRow: 0n });
    for (let batch = reader.next(BATCH); batch; batch = reader.next(BATCH)) {
      for (let row = 0; row < batch.rows; row++) yield Object.fromEntries(columns.map((name, at) => [name, cell(batch.columns[at], row)]));
    }
  } catch (error) {
    const why = reason(error);
    if (why === "none") throw new Error("the inquiry has no data; name a source under `substrate`");
    throw new (why.startsWith("unavailable") ? Unavailable : Error)(`the data cannot be read: ${why}`);
  }
}

function cell({ values, present }: { values: { tag: string; val: Value[] }; present?: Uint8Array }, row: number): Row[string] {
  const value = present && !((present[row >> 3] >> (row & 7)) & 1) ? null : values.val[row];
  if (typeof value !== "bigint") return value;
  if (values.tag === "timestamp") return new Date(Number(value / 1_000_000n));
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function variant(name: string, val: Reading["value"]): Variant {
  const tags: Record<string, string> = { number: "number", bigint: "integer", string: "text", boolean: "boolean" };
  const tag = val instanceof Uint8Array ? "bytes" : tags[typeof val];
  if (!tag) throw new Error(`the value of ${name} is ${JSON.stringify(val)}`);
  return { tag, val };
}

function lowered({ quantity, value, unit = "1", uncertainty, confidence = 1, time, attributes = {} }: Reading): object {
  if (typeof value === "string" && unit !== "1") throw new Error(`${quantity} is a text, and no number in ${unit}; write \`decimal(…)\``);
  return {
    quantity,
    value: variant(quantity, value),
    unit,
    uncertainty,
    confidence,
    time: time && BigInt(time.getTime()) * 1_000_000n,
    attributes: loweredAttributes(attributes),
  };
}

/** A waveform as a series. Without a time of its own, its last sample has the time `end`. */
function series(waveform: Reading, end: bigint): object {
  const { quantity, value, sampleInterval = 0, unit = "1", uncertainty, confidence = 1, time, attributes = {} } = waveform;
  if (!(sampleInterval > 0 && sampleInterval < Infinity)) throw new Error(`the sample interval of ${quantity} is ${sampleInterval}, and must be above zero`);
  if (typeof value !== "object" || value.length === 0) throw new Error(`${quantity} has a sample interval, so its value is an array of at least one number`);
  const step = sampleInterval * 1e9;
  const start = time ? BigInt(time.getTime()) * 1_000_000n : end - BigInt(Math.round((value.length - 1) * step));
  const values = Array.from(value);
  return {
    quantity,
    unit,
    times: values.map((_, index) => start + BigInt(Math.round(index * step))),
    values,
    uncertainties: uncertainty === undefined ? [] : [uncertainty],
    confidence,
    attributes: loweredAttributes({ ...attributes, sample_interval: sampleInterval }),
  };
}

function loweredAttributes(attributes: Record<string, Value>): object[] {
  return Object.entries(attributes).map(([name, one]) => ({ name, value: variant(name, one) }));
}

function observation(all: Reading[]): object {
  const readings = all.filter((one) => one.sampleInterval === undefined).map(lowered);
  if (readings.length === all.length) return { readings, series: [] };
  // All waveforms end at the same time, so that the samples of two channels have the same times.
  const end = BigInt(Date.now()) * 1_000_000n;
  return { readings, series: all.filter((one) => one.sampleInterval !== undefined).map((one) => series(one, end)) };
}

function failure(error: unknown): Variant {
  if (error instanceof InvalidParameter) return { tag: "invalid-parameters", val: { pointer: `/${error.parameter}`, message: error.message } };
  if (!(error instanceof Error)) return { tag: "failed", val: String(error) };
  const message = messageWithStack(error);
  return error instanceof Unavailable ? { tag: "unavailable", val: { message } } : { tag: "failed", val: message };
}

/**
 * Contract 1.0 has no result with both readings and an error, so the error travels as a last reading of text. Returns nothing
 * if there are no readings to keep.
 */
function withError(taken: Reading[], error: unknown): object | undefined {
  if (taken.length === 0) return undefined;
  const { tag, val } = failure(error);
  const { message, pointer } = (typeof val === "string" ? { message: val } : val) as { message: string; pointer?: string };
  const attributes: Record<string, Value> = { "inquisitor:error": tag };
  if (pointer !== undefined) attributes["inquisitor:pointer"] = pointer;
  try {
    return observation([...taken, { quantity: taken[0].quantity, value: message, attributes }]);
  } catch {
    // The readings themselves are wrong.
    return undefined;
  }
}

function schema(properties: Instrument["parameters"] = {}): string {
  const required = Object.keys(properties).filter((name) => !("default" in properties[name]));
  return JSON.stringify({ type: "object", properties, required, additionalProperties: false });
}

export function exportsOf(own: Instrument, about: { name: string; version: string; summary: string }): object {
  class Session {
    constructor(private readonly parameters: object) {}

    static open(parameters: string): Session {
      isOpen = true;
      // The engine's own generator would begin each session in the state of the build.
      Math.random = () => Number(random.getRandomU64() >> 11n) / 2 ** 53;
      return new Session(JSON.parse(parameters));
    }

    observe(): object {
      const taken: Reading[] = [];
      try {
        const before = decode(kept.load() ?? encode("{}"));
        const state = JSON.parse(before);
        const observed = observation(observe(own, this.parameters, state, { connect, openUdp, request, rows, now, sleep }, listeners, taken));
        if (JSON.stringify(state) !== before) kept.store(encode(JSON.stringify(state)));
        return observed;
      } catch (error) {
        const observed = withError(taken, error);
        if (observed) return observed;
        throw failure(error);
      }
    }

    // The contract requires these methods. The host calls them only if `lifecycle` says so.
    calibrate(): void {}
    checkpoint(): void {}
    restore(): void {}
  }
  const description = {
    ...about,
    aliases: [],
    quantities: Object.entries(own.quantities).map(([name, one]) => ({ name, description: "", ...one })),
    parametersSchema: schema(own.parameters),
    stepParametersSchema: schema(),
    capabilities: Object.entries(own.capabilities ?? {}).flatMap(([tag, targets]) => targets.map((val) => ({ tag, val }))),
    lifecycle: { calibrate: false, checkpoint: false },
  };
  return { metadata: { describe: () => description }, instrument: { Session } };
}
