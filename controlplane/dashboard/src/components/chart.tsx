// Stacked bars or lines over time, drawn by uPlot. Screen readers get a table.
import { useEffect, useId, useRef, useState, type MouseEvent } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { useDarkSystem } from "../media";
import { usePrefs } from "../prefs";
import { kBase, navigate } from "../router";

// The names of colours in theme.css.
export type Colour = "1" | "2" | "3" | "4" | "5" | "6" | "bad" | "warn" | "rest";
export const kColours: readonly Colour[] = ["1", "2", "3", "4", "5", "6"];

export interface Series {
  label: string;
  colour: Colour;
  limit?: boolean; // a dashed line that is not stacked; it must be the last series
}

export interface Point {
  label: string; // on the axis
  title: string; // in full
  values: (number | null)[]; // one for each series, stacked from the bottom; null: a gap in a line
  said?: string; // in place of the value, where a number alone would mislead
  changes?: string[]; // of policy, the newest first
}

interface Props {
  title: string;
  series: Series[];
  points: Point[];
  show: (value: number) => string;
  lines?: boolean;
  links?: string[]; // for each point, the page behind it
  note?: string; // what the chart leaves out
  least?: number; // minimum of the top line; for counts, half of it should be a whole number
}

const kHeight = 168;

// The smallest "round" number that is not below the highest value.
function ceiling(highest: number): number {
  const power = 10 ** Math.floor(Math.log10(highest));
  return [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10].map((k) => k * power).find((top) => top >= highest && (top < 1 || top > 10 || top % 2 === 0)) ?? highest;
}

const sumUpTo = (point: Point, last: number) => point.values.slice(0, last + 1).reduce<number>((sum, value) => sum + (value ?? 0), 0);

const changesText = ({ changes = [] }: Point) => (changes[0] ?? "") + (changes.length > 1 ? `, and ${changes.length - 1} more` : "");

// A triangle above each point with a change, and a dotted line down to the axis.
function markChanges(plot: uPlot, points: Point[], colour: string): void {
  const { ctx, bbox } = plot;
  const px = devicePixelRatio;
  ctx.save();
  ctx.fillStyle = ctx.strokeStyle = colour;
  ctx.lineWidth = px;
  ctx.setLineDash([2 * px, 3 * px]);
  points.forEach(({ changes = [] }, i) => {
    if (changes.length === 0) return;
    const tip = `M${plot.valToPos(i, "x", true)} ${bbox.top}`;
    ctx.fill(new Path2D(`${tip}l${-4 * px} ${-7 * px}h${8 * px}z`));
    ctx.stroke(new Path2D(`${tip}v${bbox.height}`));
  });
  ctx.restore();
}

function draw(place: HTMLElement, { series, points, show, lines = false, least = 2 }: Props, hover: (index: number | null) => void): uPlot {
  const style = getComputedStyle(place);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  // Stacked bars are drawn from the highest sum down, so that each covers the lower part of the one before.
  const order = series.map((_, k) => k).reverse();
  if (series.at(-1)?.limit === true) order.push(order.shift()!); // in front of the bars
  const columns = order.map((k) => points.map((point) => (lines || series[k]!.limit === true ? (point.values[k] ?? null) : sumUpTo(point, k))));
  const top = ceiling(columns.flat().reduce<number>((most, value) => Math.max(most, value ?? 0), least));
  const axis = { stroke: colour("--muted"), font: `11px ${style.fontFamily}`, ticks: { show: false } };
  const labelled = (plot: uPlot) => {
    const every = Math.ceil(points.length / Math.max(2, Math.floor(plot.width / 90)));
    return points.map((_, i) => i).filter((i) => i % every === 0);
  };
  const options: uPlot.Options = {
    width: place.clientWidth,
    height: kHeight,
    padding: [8, 18, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
    scales: { x: { time: false, range: [-0.5, points.length - 0.5] }, y: { range: [0, top] } },
    axes: [
      { ...axis, size: 22, grid: { show: false }, splits: labelled, values: (_, at) => at.map((i) => points[i]?.label ?? "") },
      { ...axis, size: 14 + 7 * Math.max(show(top).length, show(top / 2).length), grid: { stroke: colour("--line"), width: 1 }, splits: () => [0, top / 2, top], values: (_, at) => at.map(show) },
    ],
    series: [
      {},
      ...order.map((k): uPlot.Series => {
        const paint = colour(`--series-${series[k]!.colour}`);
        if (series[k]!.limit === true) return { stroke: paint, width: 2, dash: [6, 4], points: { show: false } };
        return lines ? { stroke: paint, width: 2, points: { show: true, size: 3, fill: paint } } : { fill: paint, width: 0, points: { show: false }, paths: uPlot.paths.bars?.({ size: [0.74, 28] }) };
      }),
    ],
    hooks: { setCursor: [(plot) => hover(plot.cursor.idx ?? null)], draw: [(plot) => markChanges(plot, points, colour("--muted"))] },
  };
  return new uPlot(options, [points.map((_, i) => i), ...columns], place);
}

export function Chart(props: Props) {
  const { title, series, points, show, note, links } = props;
  const id = useId();
  const place = useRef<HTMLDivElement>(null);
  const [hovered, setHovered] = useState<number | null>(null);
  const latest = useRef(props);
  latest.current = props;
  // A canvas does not follow the style sheet, so it is drawn again for another theme.
  const drawn = JSON.stringify([series, points, usePrefs().theme, useDarkSystem()]);
  useEffect(() => {
    const element = place.current;
    if (element === null) return;
    const plot = draw(element, latest.current, setHovered);
    const observer = new ResizeObserver(() => plot.width !== element.clientWidth && plot.setSize({ width: element.clientWidth, height: kHeight }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [drawn]);
  const said = (point: Point, k: number) => point.said ?? (typeof point.values[k] === "number" ? show(point.values[k]) : "–");
  const point = hovered === null ? undefined : points[hovered];
  // A touch has no hover, so the point is found from the place of the click.
  const follow = ({ clientX }: MouseEvent) => {
    const area = place.current?.querySelector(".u-over")?.getBoundingClientRect();
    const link = area && links?.[Math.floor(((clientX - area.left) / area.width) * points.length)];
    if (link !== undefined) navigate(kBase + link);
  };
  const marked = points.some(({ changes = [] }) => changes.length > 0);
  return (
    <figure className="card padded chart" aria-labelledby={id}>
      <div className="section-head">
        <h2 id={id}>{title}</h2>
        <span className="muted small-text">{point?.title ?? note}</span>
      </div>
      <div ref={place} className={links === undefined ? "plot" : "plot leads"} aria-hidden="true" onClickCapture={follow} />
      <div className="legend" aria-hidden="true">
        {series.map((each, k) => (
          <span key={each.label}>
            <i className={`series-${each.colour}`} />
            {each.label} {point !== undefined && <strong>{said(point, k)}</strong>}
          </span>
        ))}
      </div>
      {marked && (
        <div className="change-marks muted small-text" aria-hidden="true">
          ▼ {(point && changesText(point)) || "Changes of policy"}
        </div>
      )}
      <div className="visually-hidden">
        <table>
          <caption>{title}</caption>
          <thead>
            <tr>
              <th scope="col">When</th>
              {series.map((each) => (
                <th key={each.label} scope="col">
                  {each.label}
                </th>
              ))}
              {marked && <th scope="col">Changes of policy</th>}
            </tr>
          </thead>
          <tbody>
            {points.map((each) => (
              <tr key={each.title}>
                <th scope="row">{each.title}</th>
                {series.map(({ label }, k) => (
                  <td key={label}>{said(each, k)}</td>
                ))}
                {marked && <td>{changesText(each)}</td>}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </figure>
  );
}
