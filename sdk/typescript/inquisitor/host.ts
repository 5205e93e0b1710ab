// What the SDK needs of a host. The sandbox and the bench of tests both provide it. Times are in milliseconds.

export type Value = number | bigint | string | boolean | Uint8Array;

/** A row of the inquiry's data, by column. An empty cell is `null`. */
export type Row = Record<string, Value | Date | null>;

export interface Wire {
  write(bytes: Uint8Array): void;
  read(timeout: number, most?: number): Uint8Array | "silent" | "closed";
  /** The parts of the latest read: their lengths, and when they arrived. */
  arrivals?(): [length: number, time: number][];
  close(): void;
}

export interface Request {
  method: string;
  url: string;
  headers: Record<string, string>;
  body: Uint8Array;
  timeout: number;
}

export interface Response {
  status: number;
  /** With names in lower case. */
  headers: Record<string, string>;
  body: Uint8Array;
}

export interface Host {
  connect(address: string, timeout: number): Wire;
  /** Each write sends one datagram, and each read returns one. */
  openUdp(address: string, timeout: number): Wire;
  request(request: Request): Response;
  rows(): Iterable<Row>;
  /** A clock that never goes back. */
  now(): number;
  sleep(duration: number): void;
}
