import { Unavailable } from "./errors.ts";
import type { Host, Response } from "./host.ts";
import { decode, encode } from "./values.ts";

export interface HttpOptions {
  /** The default is GET, or POST with a body. */
  method?: string;
  headers?: Record<string, string>;
  body?: string | Uint8Array;
  /** Milliseconds for each part of the request. The default is 10,000. */
  timeout?: number;
}

/** `text` and `json` throw unless the status is 2xx, so that an error page never becomes a reading. */
export interface Answer extends Response {
  text(): string;
  json<T = unknown>(): T;
}

export function request(host: Host, url: string, { method, headers = {}, body, timeout = 10_000 }: HttpOptions = {}): Answer {
  method = method?.toUpperCase() ?? (body === undefined ? "GET" : "POST");
  const response = host.request({ method, url, headers, body: encode(body ?? ""), timeout });
  const text = (): string => {
    const { status } = response;
    // The query may hold a key.
    if (status >= 300) throw new (status >= 500 || status === 429 ? Unavailable : Error)(`${url.split("?")[0]} answered ${status}`);
    return decode(response.body);
  };
  return { ...response, text, json: () => JSON.parse(text()) };
}
