// Draws the chart of an inquiry with uPlot. The host reduces long records, so a zoom fetches the details of its part.
(() => {
  "use strict";

  // The most lines whose values are shown at the pointer.
  const MAX_POINTED = 10;
  const CONSENSUS = "consensus";
  // With this mode of `uPlot.join`, a gap reaches from the reading before it to the reading after it.
  const WIDEN_GAPS = 2;

  const style = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);

  function element(tag, properties, ...children) {
    const made = Object.assign(document.createElement(tag), properties);
    made.append(...children);
    return made;
  }

  function colorOf(line) {
    if (line.color !== null) return style(`--line-${line.color}`);
    return style(line.name === CONSENSUS ? "--text" : "--faint");
  }

  /** The significant digits that tell the values apart. A converted or combined value has more, which mean nothing. */
  function digitsOf(lines) {
    const values = lines.flatMap((line) => line.points.map(([, value]) => value)).filter((value) => value !== null);
    const [least, greatest] = [Math.min(...values), Math.max(...values)];
    const needed = Math.ceil(Math.log10(Math.max(-least, greatest) / (greatest - least))) + 3;
    return Number.isFinite(needed) ? Math.min(Math.max(needed, 5), 10) : 10;
  }

  /** The position of the value that is nearest to `index`. Lines have their readings at different times. */
  function nearest(times, values, index) {
    let [left, right] = [index, index];
    while (left >= 0 && values[left] === undefined) left--;
    while (right < values.length && values[right] === undefined) right++;
    if (left < 0 || right >= values.length || values[left] === null || values[right] === null) return index;
    return times[index] - times[left] <= times[right] - times[index] ? left : right;
  }

  /** If an axis starts at a fraction of a millisecond, uPlot may put each tick 1 ms early, and midnight gets the wrong date. */
  function fromWholeMillisecond([first, last]) {
    return [last - first > 100 ? Math.floor(first) : first, last];
  }

  /** Returns a free place for a label: above its line at `y`, as far right as possible, or else a row lower. */
  function placeLabel(y, width, height, box, taken) {
    const start = box.left + box.width - width;
    const place = { left: start, bottom: Math.max(y, box.top + height), width };
    const overlaps = (other) => Math.abs(other.bottom - place.bottom) < height && place.left < other.left + other.width && other.left < place.left + width;
    for (let other; (other = taken.find(overlaps)); ) {
      place.left = other.left - width - 1;
      if (place.left < box.left) Object.assign(place, { left: start, bottom: place.bottom + height });
    }
    return place;
  }

  class Chart {
    hidden = new Set();
    /** The part to which the reader has zoomed; `null` for the whole record. */
    zoom = null;
    requests = 0;

    constructor(box) {
      this.box = box;
      this.source = box.dataset.source;
      this.timeZone = "asWritten" in box.dataset ? "UTC" : undefined;
      this.area = element("div", { tabIndex: 0, role: "application", onkeydown: (event) => this.press(event) });
      this.area.ariaLabel = `Chart of ${box.dataset.quantity}. The arrow keys read values, plus and minus zoom.`;
      this.pointed = element("div", { className: "pointed", role: "status" });
      this.legend = element("div", { className: "legend", role: "group", ariaLabel: "Lines to show" });
      this.notes = element("span");
      this.reset = element("button", { className: "quiet", hidden: true, onclick: () => this.show(null) }, "Show everything");
      box.replaceChildren(this.area, this.legend, element("div", { className: "chart-tools" }, this.notes, this.reset));
      this.observer = new ResizeObserver(() => this.plot && this.plot.width !== this.size().width && this.draw());
      this.observer.observe(box);
    }

    close() {
      this.requests++;
      this.observer.disconnect();
      this.plot?.destroy();
    }

    size() {
      return { width: this.box.clientWidth, height: Math.round(Math.max(18 * rem(), 0.45 * innerHeight)) };
    }

    async load(headers) {
      const request = ++this.requests;
      // A margin keeps the readings next to the edges, so that the lines reach them.
      const margin = this.zoom && (this.zoom[1] - this.zoom[0]) / 4;
      const needsDetails = this.zoom && this.whole?.is_reduced && this.whole.has_times;
      const part = needsDetails ? `&from=${Math.floor(this.zoom[0] - margin)}&until=${Math.ceil(this.zoom[1] + margin)}` : "";
      try {
        const response = await fetch(this.source + part, { headers });
        if (!response.ok) throw new Error((await response.json().catch(() => ({}))).detail ?? `status ${response.status}`);
        const data = await response.json();
        if (request !== this.requests) return;
        if (!part) this.whole = data;
        this.data = data;
        this.draw();
      } catch (error) {
        this.notes.textContent = `${this.data ? "The chart is not up to date" : "There is no chart"}: ${error.message}.`;
      }
    }

    show(zoom) {
      this.zoom = zoom;
      this.requests++;
      if (!zoom) this.data = this.whole;
      this.draw();
      if (this.whole.is_reduced && zoom) this.load();
    }

    /** A new plot is made only if the lines or the size have changed, so that an update does not disturb the reader. */
    draw() {
      if (!this.data) return;
      const { lines } = this.data;
      const excluded = lines.filter((line) => line.excluded.length);
      this.series = [...lines.map((line) => ({ line, points: line.points })), ...excluded.map((line) => ({ line, points: line.excluded, isExcluded: true }))];
      const tables = this.series.map(({ points }) => [points.map(([x]) => x), points.map(([, y]) => y)]);
      const table = tables.length ? uPlot.join(tables, tables.map(() => [0, WIDEN_GAPS])) : [[]];
      this.span = this.spanOf(table[0]);
      this.digits = digitsOf(lines);
      this.area.hidden = !this.whole.lines.length;
      const shape = JSON.stringify([this.series.map(({ line }) => [line.name, line.holds, colorOf(line)]), this.size()]);
      if (shape !== this.shape) {
        this.shape = shape;
        this.plot?.destroy();
        this.plot = new uPlot(this.options(), table, this.area);
        this.plot.over.append(this.pointed);
        this.plot.over.ondblclick = () => this.show(null);
        this.legend.replaceChildren(...lines.map((line) => this.toggle(line)));
      }
      this.plot.setData(table);
      this.reset.hidden = !this.zoom;
      this.notes.textContent = this.explanation(excluded.length > 0);
      this.box.dataset.drawn = this.data.readings;
    }

    /** The readings and the period of the requirements. */
    spanOf(times) {
      const { period, is_recent, has_times } = this.data;
      const ends = [times[0], times.at(-1), ...(period ?? []).slice(is_recent ? 1 : 0)].filter((time) => time !== undefined);
      const [first, last] = ends.length ? [Math.min(...ends), Math.max(...ends)] : [0, 0];
      const margin = has_times ? (first < last ? 0 : 1000) : 1;
      return [first - margin, last + margin];
    }

    /** The parts of the chart that no requirement speaks of. */
    outside() {
      const [period, [first, last]] = [this.data.period, this.span];
      return period ? [[first, period[0]], [period[1], last]].filter(([from, until]) => until - from > (last - first) / 500) : [];
    }

    explanation(hasExcluded) {
      if (!this.whole.lines.length) return "There are no readings to draw.";
      const { readings, is_reduced, left_out, excursions, gaps, guard_bands } = this.data;
      const notes = [
        `${readings.toLocaleString("en")} reading${readings === 1 ? "" : "s"}${is_reduced ? ", reduced to the extremes of short stretches" : ""}`,
        left_out && `${left_out} more instruments are not drawn`,
        guard_bands.length && "grey band: too close to a limit to decide",
        excursions.some(([, , isPermitted]) => !isPermitted) && "red: beyond a limit",
        excursions.some(([, , isPermitted]) => isPermitted) && "yellow: permitted excursion",
        gaps.length && "violet: not seen",
        this.data.paused.length && "grey bar at the top: alarms paused",
        hasExcluded && "dots: excluded readings, which do not set the scale",
        this.outside().length && "faded: outside the period",
        this.data.is_recent && "older readings are not shown",
        this.data.has_times && (this.timeZone ? "times as written in the files" : `times in ${Intl.DateTimeFormat().resolvedOptions().timeZone}`),
        "drag to zoom",
      ];
      return notes.filter(Boolean).join(" · ");
    }

    toggle(line) {
      const button = element("button", { ariaPressed: String(!this.hidden.has(line.name)) }, line.name);
      button.style.setProperty("--color", colorOf(line));
      button.onclick = () => {
        const show = this.hidden.delete(line.name);
        if (!show) this.hidden.add(line.name);
        button.ariaPressed = String(show);
        this.series.forEach((one, at) => one.line.name === line.name && this.plot.setSeries(at + 1, { show }));
      };
      return button;
    }

    time(milliseconds, parts) {
      return new Date(Math.round(milliseconds)).toLocaleString("en-GB", { timeZone: this.timeZone, ...parts });
    }

    /** The clock, and the date where it changes. */
    ticks(times, step) {
      const [day, year] = [86400000, 365 * 86400000];
      const date = (time) => this.time(time, step >= year ? { year: "numeric" } : { day: "numeric", month: "short", year: "numeric" });
      const clock = { hour: "2-digit", minute: "2-digit", second: step < 60000 ? "2-digit" : undefined, fractionalSecondDigits: step < 1000 ? 3 : undefined };
      return times.map((time, at) => {
        if (step >= day) return date(time);
        return this.time(time, clock) + (at && date(times[at - 1]) === date(time) ? "" : `\n${date(time)}`);
      });
    }

    options() {
      const { has_times, unit } = this.data;
      // uPlot reads only whole numbers of pixels.
      const font = `${Math.round(0.82 * rem())}px ${getComputedStyle(this.box).fontFamily}`;
      const axis = { font, stroke: style("--muted"), grid: { stroke: style("--line"), width: 1 }, ticks: { show: false } };
      const label = (value) => `${Number(value.toPrecision(this.digits))} ${unit}`.trim();
      const series = this.series.map(({ line, isExcluded }) => ({
        show: !this.hidden.has(line.name),
        stroke: colorOf(line),
        width: rem() / (line.points.length > 500 ? 13 : 8),
        // Excluded readings do not set the scale: they may lie so far off that all others are one flat line.
        auto: !isExcluded,
        paths: isExcluded || !has_times ? () => null : line.holds ? uPlot.paths.stepped({ align: 1 }) : undefined,
        points: {
          size: rem() / (isExcluded ? 6 : 3.5),
          fill: colorOf(line),
          show: true,
          filter: (plot, at) => (isExcluded || !has_times ? null : this.isolated(plot.data[at])),
        },
      }));
      return {
        ...this.size(),
        ms: 1,
        tzDate: this.timeZone && ((time) => uPlot.tzDate(new Date(time), this.timeZone)),
        padding: [rem() / 2, 2.6 * rem(), 0, 0],
        legend: { show: false },
        series: [{}, ...series],
        scales: {
          x: { time: has_times, range: () => fromWholeMillisecond(this.zoom ?? this.span) },
          y: { range: (_, least, greatest) => this.range(least, greatest) },
        },
        axes: [
          { ...axis, size: 3 * rem(), space: 6.5 * rem(), values: has_times ? (_, times, __, ___, step) => this.ticks(times, step) : undefined },
          {
            ...axis,
            space: 2.5 * rem(),
            values: (_, values) => values.map(label),
            size: (_, labels) => (0.9 + 0.5 * Math.max(3, ...(labels ?? []).map((text) => text.length))) * rem(),
          },
        ],
        cursor: {
          y: false,
          drag: { setScale: false, dist: 6 },
          bind: { dblclick: () => null },
          dataIdx: (plot, at, index) => (at ? nearest(plot.data[0], plot.data[at], index) : index),
          points: { size: rem() / 2 },
        },
        hooks: {
          drawClear: [(plot) => this.shade(plot)],
          draw: [(plot) => this.drawLimits(plot)],
          setCursor: [(plot) => this.point(plot, label)],
          setSelect: [(plot) => this.selected(plot)],
        },
      };
    }

    /** The positions of the readings that no line reaches. They are drawn as dots. */
    isolated(values) {
      const present = [...values.keys()].filter((at) => values[at] !== undefined);
      const isMissing = (at) => (values[present[at]] ?? null) === null;
      return present.filter((_, at) => !isMissing(at) && isMissing(at - 1) && isMissing(at + 1));
    }

    /** The whole record is shown with its limits. A zoom fits the readings alone. */
    range(least, greatest) {
      const limits = this.zoom && least !== null ? [] : this.data.levels.map(([value]) => value);
      const all = [least, greatest, ...limits].filter((value) => value !== null);
      if (!all.length) return [0, 1];
      const [low, high] = [Math.min(...all), Math.max(...all)];
      const margin = (high - low) / 8 || Math.abs(high) / 100 || 1;
      return [low - margin, high + margin];
    }

    selected(plot) {
      const { left, width } = plot.select;
      if (!width) return;
      plot.setSelect({ width: 0, height: 0 }, false);
      this.show([plot.posToVal(left, "x"), plot.posToVal(left + width, "x")]);
    }

    /** Runs `paint` with the drawing cut to the plot's area. */
    within(plot, paint) {
      const { ctx, bbox } = plot;
      ctx.save();
      ctx.beginPath();
      ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
      ctx.clip();
      paint(ctx, bbox);
      ctx.restore();
    }

    shade(plot) {
      const [x, y] = ["x", "y"].map((scale) => (value) => plot.valToPos(value, scale, true));
      const { excursions, gaps, guard_bands } = this.data;
      this.within(plot, (context, box) => {
        const stretch = ([from, until]) => [x(from), box.top, Math.max(x(until) - x(from), 2), box.height];
        const fill = (color, rectangles, globalAlpha = 0.1) => {
          context.beginPath();
          rectangles.forEach((rectangle) => context.rect(...rectangle));
          Object.assign(context, { fillStyle: style(color), globalAlpha }).fill();
        };
        fill("--muted", guard_bands.map(([from, to]) => [box.left, y(from), box.width, y(to) - y(from)]));
        fill("--unknown", gaps.map(stretch));
        fill("--warn", excursions.filter(([, , isPermitted]) => isPermitted).map(stretch));
        fill("--bad", excursions.filter(([, , isPermitted]) => !isPermitted).map(stretch));
        fill("--muted", this.data.paused.map(stretch).map(([left, top, width]) => [left, top, width, 6 * devicePixelRatio]), 0.8);
      });
    }

    drawLimits(plot) {
      const pixel = devicePixelRatio;
      this.within(plot, (context, box) => {
        Object.assign(context, { fillStyle: style("--card"), globalAlpha: 0.6 });
        for (const [from, until] of this.outside().map((part) => part.map((time) => plot.valToPos(time, "x", true)))) {
          context.fillRect(from, box.top, until - from, box.height);
        }
        const font = `600 ${0.82 * rem() * pixel}px ${getComputedStyle(this.box).fontFamily}`;
        Object.assign(context, { font, globalAlpha: 1, strokeStyle: style("--bad"), fillStyle: style("--bad"), lineWidth: pixel, textAlign: "left", textBaseline: "bottom" });
        context.setLineDash([6 * pixel, 4 * pixel]);
        const levels = this.data.levels
          .map(([value, label]) => ({ y: Math.round(plot.valToPos(value, "y", true)), label }))
          .filter(({ y }) => y >= box.top && y <= box.top + box.height)
          .sort((a, b) => a.y - b.y);
        for (const { y } of levels) {
          context.beginPath();
          context.moveTo(box.left, y);
          context.lineTo(box.left + box.width, y);
          context.stroke();
        }
        // An outline keeps a label legible where a line crosses it.
        Object.assign(context, { strokeStyle: style("--card"), lineWidth: 4 * pixel, lineJoin: "round" }).setLineDash([]);
        const taken = [];
        for (const { y, label } of levels) {
          const place = placeLabel(y - 2 * pixel, context.measureText(label).width + 10 * pixel, rem() * pixel, box, taken);
          taken.push(place);
          context.strokeText(label, place.left, place.bottom);
          context.fillText(label, place.left, place.bottom);
        }
      });
    }

    point(plot, label) {
      const { idx, idxs, left } = plot.cursor;
      if (idx === null || idx === undefined || left < 0) return this.pointed.replaceChildren();
      const rows = this.series.flatMap(({ line, isExcluded }, at) => {
        const value = plot.data[at + 1][isExcluded ? idx : idxs[at + 1]] ?? null;
        if (value === null || this.hidden.has(line.name)) return [];
        const row = element("div", {}, `${line.name}${isExcluded ? ", excluded" : ""} `, element("b", {}, label(value)));
        row.style.setProperty("--color", colorOf(line));
        return [row];
      });
      const x = plot.data[0][idx];
      const when = this.data.has_times ? this.time(x, { dateStyle: "medium", timeStyle: this.timeZone ? "medium" : "long" }) : `Reading ${x}`;
      this.pointed.replaceChildren(element("div", {}, when), ...rows.slice(0, MAX_POINTED));
      const [width, isLeft] = [plot.over.clientWidth, left < plot.over.clientWidth / 2];
      Object.assign(this.pointed.style, { left: isLeft ? `${left + 12}px` : "", right: isLeft ? "" : `${width - left + 12}px` });
    }

    press(event) {
      const { plot } = this;
      if (!plot?.data[0].length) return;
      const [times, { min, max }] = [plot.data[0], plot.scales.x];
      const index = plot.cursor.idx ?? plot.valToIdx((min + max) / 2);
      const step = Math.ceil((plot.valToIdx(max) - plot.valToIdx(min) + 1) / 200);
      const move = (by) => plot.setCursor({ left: plot.valToPos(times[Math.min(Math.max(index + by, 0), times.length - 1)], "x"), top: 1 });
      const zoom = (factor) => this.show([times[index] - (max - min) * factor, times[index] + (max - min) * factor]);
      const action = { ArrowLeft: () => move(-step), ArrowRight: () => move(step), "+": () => zoom(0.25), "-": () => zoom(1), Escape: () => this.show(null) }[event.key];
      if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      action();
    }
  }

  let chart;

  /** A running inquiry gets its chart with its first finding. A chart that is zoomed or has `data-once` stays as it is. */
  function update(headers) {
    const box = document.getElementById("chart");
    if (!box) return;
    if (chart?.box !== box || chart.source !== box.dataset.source) {
      chart?.close();
      chart = new Chart(box);
    } else if (chart.zoom || ("once" in box.dataset && chart.data)) {
      return;
    }
    chart.load(headers);
  }

  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => chart?.draw());
  document.addEventListener("refreshed", () => update({ "inquisitor-refresh": "1" }));
  update();
})();
