// The forms that take files: "Check files", "Verify" and the upload of a plugin. Files can be dropped anywhere on the page. The form is sent
// without leaving the page, so that it keeps its files, and shows its progress.
(() => {
  "use strict";

  const input = document.querySelector("input[type=file]");
  if (!input) return;
  const { form } = input;
  const [result, progress] = ["result", "progress"].map((id) => document.getElementById(id));
  const button = form.querySelector("button.primary");
  let request;

  function complain(text) {
    result.replaceChildren(Object.assign(document.createElement("p"), { className: "notice bad", textContent: text }));
  }

  function showProgress(text, fraction) {
    const bar = Object.assign(document.createElement("progress"), { ariaLabel: text });
    if (fraction < 1) bar.value = fraction;
    progress.replaceChildren(bar, text);
  }

  /** Follows a redirect. Otherwise shows the result or the problem that the response has. */
  function answered({ response, responseURL, status }, address) {
    if (responseURL !== new URL(address, location).href) return location.assign(responseURL);
    const part = response?.getElementById("problem") ?? response?.getElementById("result");
    if (!part) return complain(`The host answered with status ${status}. Try again.`);
    // The result may replace the field in which the user has just changed a column.
    const focused = result.contains(document.activeElement) && document.activeElement.name;
    result.replaceChildren(...(part.id === "problem" ? [part] : part.childNodes));
    if (focused) form.elements[focused]?.focus();
    if (status >= 400) result.scrollIntoView({ block: "nearest" });
  }

  // A field of the form is called `action` too, and hides the property.
  const target = form.getAttribute("action");

  /** `working` says what the host does once it has the files. A `change` must not be sent twice. */
  function send({ method, address, body, type, working, isChange }) {
    const bytes = [...input.files].reduce((sum, file) => sum + file.size, 0);
    const mebibytes = (size) => `${(size / 2 ** 20).toFixed(1)} MiB`;
    if (bytes > input.dataset.maxBytes) {
      return complain(`That is ${mebibytes(bytes)}, and this host takes at most ${mebibytes(input.dataset.maxBytes)}. ${input.dataset.ifLarge}`);
    }
    request?.abort();
    const own = (request = new XMLHttpRequest());
    own.open(method, address);
    own.responseType = "document";
    if (type) own.setRequestHeader("content-type", type);
    own.upload.onprogress = ({ loaded, total }) => showProgress(loaded < total ? "Sending…" : working, loaded / total);
    own.onload = () => answered(own, address);
    own.onerror = () => complain("The files could not be sent. Check the connection, choose them again, and try once more.");
    own.onloadend = () => {
      progress.replaceChildren();
      button.disabled = false;
    };
    button.disabled = isChange;
    showProgress("Sending…", 0);
    own.send(body);
  }

  function check(action) {
    if (!input.files.length || button.disabled) return;
    const body = new FormData(form);
    body.set("action", action);
    send({ method: "POST", address: target, body, working: action === "read" ? "Reading…" : "Checking…", isChange: action !== "read" });
  }

  function upload() {
    if (!input.files.length || button.disabled) return;
    const fields = new URLSearchParams([...new FormData(form)].filter(([name]) => name !== "file"));
    const working = "Checking and compiling. A large plugin takes a minute…";
    send({ method: "PUT", address: `${target}?${fields}`, body: input.files[0], type: "application/wasm", working, isChange: true });
  }

  function verify() {
    if (!input.files.length || button.disabled) return;
    // The result of an earlier file must not pass for that of this one.
    result.replaceChildren();
    send({ method: "POST", address: target, body: new FormData(form), working: "Verifying…", isChange: true });
  }

  const act = { check, verify }[form.id] ?? upload;
  form.onsubmit = (event) => {
    event.preventDefault();
    act("check");
  };
  // These fields change how the files are read.
  const reading = [
    "file", "unit", "limits", "loggers", "time-zone", "date-order", "time-column", "time-format", "column", "ignore-column",
    "humidity-column", "file-unit", "null-value", "sheet", "skip", "read", "date", "layout", "review-layouts", "humidity-min",
    "humidity-max", "max-mkt",
  ];
  const changesReading = (field) => reading.includes(field.name) || result.contains(field);
  form.onchange = ({ target }) => act !== upload && changesReading(target) && act("read");

  // A button that answers a question about a file fills its field.
  result.onclick = ({ target }) => {
    const field = form.elements[target.dataset.field];
    if (!field) return;
    field.value = field.type === "textarea" ? `${field.value}\n${target.value}`.trim() : target.value;
    field.closest("details").open = true;
    check("read");
  };

  document.ondragover = (event) => {
    event.preventDefault();
    document.body.classList.add("dragging");
  };
  document.ondragleave = () => document.body.classList.remove("dragging");
  document.ondrop = (event) => {
    event.preventDefault();
    document.body.classList.remove("dragging");
    const { files } = event.dataTransfer;
    if (!files.length) return;
    if (files.length > 1 && !input.multiple) return complain("Drop one component at a time.");
    input.files = files;
    act("read");
  };
})();
