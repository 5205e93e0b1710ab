#!/usr/bin/env bash
# Starts a host of its own, submits the inquiry, sends it the memory of this machine for ten seconds (or as many as are given), and prints
# what came out. Uses Telegraf where it is installed, else push.py.
set -euo pipefail
cd "$(dirname "$0")"
seconds="${1:-10}"
folder="$(mktemp -d)"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$folder"' EXIT

inquisitor="$(command -v inquisitor || echo ../../target/debug/inquisitor)"
API_KEY="inq_$(od -An -N 24 -t x1 /dev/urandom | tr -d ' \n')"
export API_KEY INQUISITOR_KEY="$API_KEY" INQUISITOR_SERVER="http://127.0.0.1:${PORT:-8086}"
"$inquisitor" serve --data-dir "$folder/data" --http-listen "${INQUISITOR_SERVER#http://}" 2>"$folder/log" &

id="$("$inquisitor" submit inquiry.yaml)"
if command -v telegraf >/dev/null; then
    telegraf --config telegraf.conf &
    sleep "$seconds"
    kill $!
    wait $! || true
elif [[ "${OS:-}" == Windows_NT ]]; then
    python push.py "$seconds"
else
    python3 push.py "$seconds"
fi
# A cancelled inquiry still reads the rows that it has received. Its log ends when it has judged them.
"$inquisitor" inquiry cancel "$id"
"$inquisitor" inquiry logs "$id" --follow >"$folder/rounds"
"$inquisitor" inquiry findings "$id"
