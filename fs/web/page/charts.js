// Line charts of the mount's history (/api/history).
import { svg } from "./icons.js";
import { bytes, make } from "./text.js";

/** @typedef {{at_ms: number, read_bytes: number, written_bytes: number, stalls: number, chunks_to_repair?: number,
 *   chunks_repaired?: number, latency_us: Record<string, number>}} Sample */
/** @typedef {{name: string, values: (number | undefined)[]}} Series one value per sample; undefined is a gap */

const WIDTH = 360;
const HEIGHT = 100;
const RATE_MS_MIN = 5000;
const MINUTE_MS = 60000;

/** @param {string} title
 * @param {Sample[]} samples
 * @param {Series[]} series
 * @param {(value: number) => string} format
 * @param {number} least the lowest top of the scale */
function chart(title, samples, series, format, least) {
  const end = samples[samples.length - 1].at_ms;
  const minutes = Math.min(60, Math.max(1, Math.ceil((end - samples[0].at_ms) / MINUTE_MS)));
  const peak = Math.max(0, ...series.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const top = Math.max(least, peak);
  const plot = svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
    "aria-label": `${title} in the last ${minutes} min; peak: ${format(peak)}` });
  series.forEach(({ values }, n) => {
    const steps = values.map((value, i) => {
      const x = WIDTH * (1 - (end - samples[i].at_ms) / (minutes * MINUTE_MS));
      if (value === undefined) return "";
      const point = `${Math.max(0, x).toFixed(1)} ${(HEIGHT * (1 - value / top)).toFixed(1)}`;
      return values[i - 1] === undefined ? `M${point}h0` : `L${point}`;
    });
    plot.append(svg("path", { d: steps.join(""), class: `series-${n}` }));
  });
  const legend = series.map(({ name, values }, n) => {
    const now = values.at(-1);
    return make("li", { className: `series-${n}`, textContent: `${name} ${now === undefined ? "–" : format(now)}` });
  });
  return make("figure", { className: "chart" }, make("figcaption", {}, title, make("span", { textContent: `peak ${format(peak)}` })), plot,
    make("ul", { className: "legend" }, ...legend));
}

/** @param {Sample[]} all */
export function charts(all) {
  if (all.length === 0) return [];
  // The last sample is of this moment. A rate over a very short time before it would be noise.
  const samples = all.filter((sample, i) => i === 0 || i !== all.length - 2 || all[i + 1].at_ms - sample.at_ms >= RATE_MS_MIN);
  /** The growth of a counter since the previous sample. */
  const growth = (/** @type {"read_bytes" | "written_bytes" | "stalls" | "chunks_repaired"} */ key) => samples.map((sample, i) => {
    const [before, now] = [samples[i - 1]?.[key], sample[key]];
    return before === undefined || now === undefined ? undefined : Math.max(0, now - before);
  });
  const rate = (/** @type {"read_bytes" | "written_bytes"} */ key) =>
    growth(key).map((value, i) => value && value * 1000 / Math.max(1000, samples[i].at_ms - samples[i - 1].at_ms));
  let repaired = 0;
  const latencies = samples.map((sample) => Object.values(sample.latency_us).sort((a, b) => a - b));
  return [
    chart("Throughput", samples, [{ name: "Read", values: rate("read_bytes") }, { name: "Written", values: rate("written_bytes") }],
      (value) => `${bytes(value)}/s`, 1 << 20),
    chart("Playback stalls", samples, [{ name: "Stalls", values: growth("stalls") }], String, 1),
    chart("Disk latency", samples, [
      { name: "Median", values: latencies.map((sorted) => sorted[Math.floor(sorted.length / 2)]) },
      { name: "Slowest", values: latencies.map((sorted) => sorted.at(-1)) },
    ], (us) => `${(us / 1000).toFixed(1)} ms`, 1000),
    chart("Repair", samples, [
      { name: "Chunks to repair", values: samples.map((sample) => sample.chunks_to_repair) },
      { name: "Repaired", values: growth("chunks_repaired").map((value) => (repaired += value ?? 0)) },
    ], String, 1),
  ];
}
