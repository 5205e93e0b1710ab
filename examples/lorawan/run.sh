#!/usr/bin/env bash
# Builds the plugin, starts a host of its own, pushes three frames, and prints the finding. Needs Node.js.
set -euo pipefail
cd "$(dirname "$0")"
folder="$(mktemp -d)"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$folder"' EXIT

project="$folder/lorawan-sensor"
(cd "$folder" && inquisitor plugin new lorawan-sensor --language typescript --template table >new.log)
rm -r "$project/tests"
mkdir "$project/vendor"
cp probe.ts "$project"
cp decoder.js "$project/vendor"
(cd "$project" && inquisitor plugin build --out "$folder/plugin.wasm")

API_KEY="inq_$(od -An -N 24 -t x1 /dev/urandom | tr -d ' \n')"
export API_KEY INQUISITOR_KEY="$API_KEY" INQUISITOR_SERVER="http://127.0.0.1:${PORT:-8087}"
inquisitor serve --data-dir "$folder/data" --http-listen "${INQUISITOR_SERVER#http://}" 2>"$folder/log" &
inquisitor plugin push "$folder/plugin.wasm"
inquisitor submit inquiry.yaml

# 28.29 °C, a disconnected probe, and 28.31 °C.
for frame in '\xcb\xf6\x0b\x0d\x03\x76' '\xcb\xf6\x7f\xff\x03\x76' '\xcb\xf6\x0b\x0f\x03\x74'; do
    printf '%b' "$frame" | inquisitor inquiry push greenhouse --binary -
done
inquisitor inquiry cancel greenhouse
inquisitor inquiry logs greenhouse --follow >"$folder/rounds"
inquisitor inquiry findings greenhouse
