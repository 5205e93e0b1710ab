// The definition of an instrument, and one observation of it on any host.

import { Connection, type ConnectOptions } from "./connection.ts";
import type { Host, Row, Value } from "./host.ts";
import { type Answer, type HttpOptions, request } from "./http.ts";
import { Listener, type ListenOptions } from "./listener.ts";
import { type UdpOptions, UdpSocket } from "./udp.ts";

interface Types {
  string: string;
  number: number;
  integer: number;
  boolean: boolean;
  array: unknown[];
  object: Record<string, unknown>;
}

/** The JSON Schema of each parameter. One without a `default` is required. */
export type Schemas = Record<string, { type: keyof Types; description?: string; default?: unknown; [keyword: string]: unknown }>;

export type Parameters<S extends Schemas> = { [Name in keyof S]: Types[S[Name]["type"]] };

export type Samples = number[] | Float64Array | Float32Array;

export interface Reading<Quantity extends string = string> {
  quantity: Quantity;
  /** One value, or the samples of a waveform. */
  value: Value | Samples;
  /** The seconds between two samples, if the value is a waveform. `time` is then that of the first sample. */
  sampleInterval?: number;
  /** A UCUM code. The default is the declared unit. */
  unit?: string;
  /** The standard uncertainty, in the same unit. */
  uncertainty?: number;
  /** From 0 to 1. The default is 1. */
  confidence?: number;
  /** When the device took it, if that was not now. */
  time?: Date;
  attributes?: Record<string, Value>;
}

/** Reports that values from between two times existed, and could not be read. Return it among the readings. */
export function loss<Quantity extends string>(quantity: Quantity, from: Date, until: Date, why: string): Reading<Quantity> {
  const nanoseconds = (time: Date) => BigInt(time.getTime()) * 1_000_000n;
  const attributes = { "inquisitor:lost-from": nanoseconds(from), "inquisitor:lost-until": nanoseconds(until) };
  return { quantity, value: why, unit: "1", attributes };
}

/** All that an instrument can use. */
export interface Step<S extends Schemas = Schemas> {
  parameters: Parameters<S>;
  /** Kept as JSON until the next observation. */
  readonly state: Record<string, unknown>;
  /** The address is `host:port`, or the name of a serial port. */
  connect(address: string, options?: ConnectOptions): Connection;
  /** Connects to a device that sends by itself. In later rounds, it returns the same listener. */
  listen(address: string, options?: ListenOptions): Listener;
  /** Opens a socket that exchanges datagrams with `host:port`. */
  udp(address: string, options?: UdpOptions): UdpSocket;
  /** Sends a request. No redirect is followed. */
  http(url: string, options?: HttpOptions): Answer;
  /** The rows of the inquiry's data. */
  rows(): Iterable<Row>;
  sleep(milliseconds: number): void;
}

export interface Instrument<S extends Schemas = Schemas, Quantity extends string = string> {
  quantities: Record<Quantity, { unit: string; description?: string }>;
  parameters?: S;
  /** The access that it would like, as `host:port`, or `*` if a parameter decides. Only a manifest grants it. */
  capabilities?: { tcp?: string[]; http?: string[] };
  /** If it is a generator, the host keeps the readings that it has yielded before an error. */
  observe(step: Step<S>): Iterable<Reading<NoInfer<Quantity>>>;
}

/**
 * An instrument whose `quantities` must have each quantity that `observe` gives. The compiler explains a missing property
 * in one line, but a generator of the wrong type in nine.
 */
type Definition<S extends Schemas, Quantity extends string, Given extends string> = Omit<Instrument<S, Quantity>, "observe"> & {
  quantities: Record<NoInfer<Given>, unknown>;
  observe(step: Step<S>): Iterable<Reading<Given>>;
};

/** Defines an instrument. Its name, version and summary are those in package.json. */
export function instrument<S extends Schemas, Quantity extends string, Given extends string = Quantity>(
  definition: Definition<S, Quantity, Given>,
): Instrument<S, Quantity> {
  return definition as Instrument<S, Quantity>;
}

/** `listeners` holds the session's listeners by their addresses. After an error, `taken` has the readings from before it. */
export function observe<S extends Schemas>(
  own: Instrument<S>,
  given: object,
  state: Step["state"],
  host: Host,
  listeners = new Map<string, Listener>(),
  taken: Reading[] = [],
): Reading[] {
  const defaults = Object.fromEntries(Object.entries(own.parameters ?? {}).map(([name, schema]) => [name, schema.default]));
  const opened: { close(): void }[] = [];
  function closedLater<T extends { close(): void }>(socket: T): T {
    opened.push(socket);
    return socket;
  }
  const step: Step<S> = {
    parameters: { ...defaults, ...given } as Parameters<S>,
    state,
    connect: (address, options) => closedLater(new Connection(host, address, options)),
    listen(address, options) {
      const listener = listeners.get(address) ?? new Listener(host, address, options);
      listeners.set(address, listener);
      return listener;
    },
    udp: (address, options) => closedLater(new UdpSocket(host, address, options)),
    http: (url, options) => request(host, url, options),
    rows: () => host.rows(),
    sleep: (milliseconds) => host.sleep(milliseconds),
  };
  try {
    const readings = own.observe(step);
    if (!readings?.[Symbol.iterator]) throw new Error("observe must return an array of readings, and must not be async");
    for (const reading of readings) taken.push({ ...reading, unit: reading.unit ?? own.quantities[reading.quantity]?.unit });
    return taken;
  } finally {
    for (const socket of opened) socket.close();
  }
}
