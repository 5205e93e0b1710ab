// TCP, UDP and HTTP in WASI 0.2.

import arrivals from "inquisitor:input/arrivals@1.0.0";
import clock from "wasi:clocks/monotonic-clock@0.2.0";
import handler from "wasi:http/outgoing-handler@0.2.0";
import http from "wasi:http/types@0.2.0";
import io from "wasi:io/poll@0.2.0";
import networks from "wasi:sockets/instance-network@0.2.0";
import names from "wasi:sockets/ip-name-lookup@0.2.0";
import sockets from "wasi:sockets/tcp-create-socket@0.2.0";
import udpSockets from "wasi:sockets/udp-create-socket@0.2.0";
import { Unavailable } from "../errors.ts";
import type { Request, Response, Wire } from "../host.ts";
import { concat, decode, encode } from "../values.ts";

/** The bytes of one read, and the most that WASI takes in one blocking write. */
const READ = 65_536;
const WRITE = 4096;

export interface Variant {
  tag: string;
  val?: unknown;
}

const nanoseconds = (milliseconds: number): bigint => BigInt(Math.max(0, Math.round(milliseconds * 1e6)));

/** The error value of a function of the host, in words. */
export function reason(error: unknown): string {
  const cause = (error as { payload?: Variant | string }).payload ?? (error as Variant | Error);
  if (cause instanceof Error) return cause.message;
  const { tag, val } = typeof cause === "string" ? { tag: cause, val: undefined } : cause;
  return tag.replaceAll("-", " ") + (typeof val === "string" ? `: ${val}` : "");
}

function reaching<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new Unavailable(`${what}: ${reason(error)}`);
  }
}

export const now = (): number => Number(clock.now()) / 1e6;

export function sleep(duration: number): void {
  using timer = clock.subscribeDuration(nanoseconds(duration));
  timer.block();
}

function isReady(source: { subscribe(): Disposable }, timeout: number): boolean {
  using event = source.subscribe();
  using timer = clock.subscribeDuration(nanoseconds(timeout));
  return io.poll([event, timer]).includes(0);
}

function write(output: { blockingWriteAndFlush(bytes: Uint8Array): void }, bytes: Uint8Array): void {
  for (let start = 0; start < bytes.length; start += WRITE) output.blockingWriteAndFlush(bytes.slice(start, start + WRITE));
}

function read(input: { blockingRead(most: bigint): Uint8Array }, most = READ): Uint8Array | "closed" {
  try {
    return input.blockingRead(BigInt(most));
  } catch (error) {
    if (reason(error) === "closed") return "closed";
    throw error;
  }
}

export function connect(address: string, timeout: number): Wire {
  // The host recognizes a serial port by its name, and ignores the number.
  const [, host, port = "1"] = /^\[?([^/]+?)\]?(?::(\d{1,5}))?$/.exec(address) ?? [];
  if (!host || Number(port) > 65_535) throw new Error(`${JSON.stringify(address)} is neither host:port nor the name of a serial port`);
  return reaching(`cannot connect to ${address}`, () => {
    using network = networks.instanceNetwork();
    let failure: unknown = new Error("the name has no address");
    for (const { tag, val } of resolve(network, host, timeout)) {
      const socket = sockets.createTcpSocket(tag);
      try {
        socket.startConnect(network, { tag, val: { address: val, port: Number(port), flowInfo: 0, scopeId: 0 } });
        if (!isReady(socket, timeout)) throw new Error(`no answer within ${timeout} ms`);
        const [input, output] = socket.finishConnect();
        const lost = `the connection to ${address} was lost`;
        let wasSilent = false;
        return {
          write: (bytes) => reaching(lost, () => write(output, bytes)),
          read(wait, most) {
            wasSilent = !isReady(input, wait);
            return wasSilent ? "silent" : reaching(lost, () => read(input, most));
          },
          arrivals() {
            // The host answers for the latest read of any connection, and a silent one has not been read.
            if (wasSilent) reaching(lost, () => input.read(0n));
            return arrivals.ofLatestRead().map(([length, time]: [number, bigint]) => [length, Number(BigInt(time) / 1_000_000n)]);
          },
          close() {
            for (const resource of [input, output, socket]) resource[Symbol.dispose]();
          },
        };
      } catch (error) {
        socket[Symbol.dispose]();
        failure = error;
      }
    }
    throw failure;
  });
}

export function openUdp(address: string, timeout: number): Wire {
  const [, host, port] = /^\[?([^/]+?)\]?:(\d{1,5})$/.exec(address) ?? [];
  if (!host || Number(port) > 65_535) throw new Error(`${JSON.stringify(address)} is not host:port`);
  const unreachable = `cannot reach ${address}`;
  return reaching(unreachable, () => {
    using network = networks.instanceNetwork();
    // Many devices have an IPv6 address and do not listen there.
    const found = resolve(network, host, timeout);
    const { tag, val } = found.find((one) => one.tag === "ipv4") ?? found[0];
    const at = (ip: unknown, number: number) => ({ tag, val: { address: ip, port: number, flowInfo: 0, scopeId: 0 } });
    const socket = udpSockets.createUdpSocket(tag);
    try {
      socket.startBind(network, at((val as number[]).map(() => 0), 0));
      socket.finishBind();
      const [incoming, outgoing] = socket.stream(at(val, Number(port)));
      const isSent = (data: Uint8Array) =>
        isReady(outgoing, timeout) && outgoing.checkSend() > 0 && outgoing.send([{ data, remoteAddress: null }]) > 0;
      return {
        write(bytes) {
          if (!reaching(unreachable, () => isSent(bytes))) throw new Unavailable(`${unreachable}: the network is busy`);
        },
        read: (wait) => (isReady(incoming, wait) && reaching(unreachable, () => incoming.receive(1n))[0]?.data) || "silent",
        close() {
          for (const resource of [incoming, outgoing, socket]) resource[Symbol.dispose]();
        },
      };
    } catch (error) {
      socket[Symbol.dispose]();
      throw error;
    }
  });
}

function resolve(network: unknown, host: string, timeout: number): Variant[] {
  using lookup = names.resolveAddresses(network, host);
  if (!isReady(lookup, timeout)) throw new Error(`no name server answered within ${timeout} ms`);
  const found: Variant[] = [];
  for (let next = lookup.resolveNextAddress(); next; next = lookup.resolveNextAddress()) found.push(next);
  return found;
}

export function request({ method, url, headers, body, timeout }: Request): Response {
  const [, scheme, authority, path] = /^(https?):\/\/([^/?#@]+)(?![^/?#])\/?([^#]*)/.exec(url) ?? [];
  if (!scheme) throw new Error("a URL begins with http:// or https://, and has no login");
  return reaching(`${scheme} to ${authority}`, () => {
    const fields = Object.entries(method === "GET" && body.length === 0 ? headers : { ...headers, "content-length": body.length });
    const asked = new http.OutgoingRequest(http.Fields.fromList(fields.map(([name, value]) => [name, encode(String(value))])));
    asked.setMethod({ tag: "other", val: method });
    asked.setScheme({ tag: scheme.toUpperCase() });
    asked.setAuthority(authority);
    asked.setPathWithQuery(`/${path.replace(/[^!-~]+/g, encodeURIComponent)}`);
    const [content, options] = [asked.body(), new http.RequestOptions()];
    for (const part of ["Connect", "FirstByte", "BetweenBytes"]) options[`set${part}Timeout`](nanoseconds(timeout));
    using answering = handler.handle(asked, options);
    try {
      {
        using output = content.write();
        write(output, body);
      }
      http.OutgoingBody.finish(content, null);
    } catch {
      // The answer tells better why the server took no body.
    }
    using answered = answering.subscribe();
    answered.block();
    const result = answering.get().val;
    if (result.tag === "err") throw result.val;
    using answer = result.val;
    using head = answer.headers();
    using incoming = answer.consume();
    using input = incoming.stream();
    const parts: Uint8Array[] = [];
    for (let part = read(input); part !== "closed"; part = read(input)) parts.push(part);
    const entries = head.entries().map(([name, value]: [string, Uint8Array]) => [name, decode(value)]);
    return { status: answer.status(), headers: Object.fromEntries(entries), body: concat(parts) };
  });
}
