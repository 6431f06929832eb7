// The curves of the cluster's picture. The browser lays out the boxes, and the curves follow their `data-end`.
import { useLayoutEffect, useRef, useState } from "react";

import type { Flow } from "./topology";

export interface Wire extends Flow {
  from: string;
  to: string;
  dimmed: boolean;
}

interface End {
  left: number;
  right: number;
  y: number;
}

const kWidthMax = 7;

function measure(frame: Element): string {
  const origin = frame.getBoundingClientRect();
  const ends = [...frame.querySelectorAll<HTMLElement>("[data-end]")].map((element) => {
    const box = element.getBoundingClientRect();
    return [element.dataset.end, { left: Math.round(box.left - origin.left), right: Math.round(box.right - origin.left), y: Math.round(box.top + box.height / 2 - origin.top) }];
  });
  return JSON.stringify(ends);
}

export function Wires({ wires }: { wires: Wire[] }) {
  const svg = useRef<SVGSVGElement>(null);
  const [measured, setMeasured] = useState("[]"); // As text, an unchanged layout causes no further render.
  useLayoutEffect(() => {
    const frame = svg.current!.parentElement!;
    const update = () => setMeasured(measure(frame));
    const observer = new ResizeObserver(update);
    observer.observe(frame);
    update();
    return () => observer.disconnect();
  }, [wires]);

  const ends = new Map(JSON.parse(measured) as [string, End][]);
  const busiest = Math.max(1, ...wires.map(({ rate }) => rate));
  return (
    <svg ref={svg} className="wires" aria-hidden="true">
      {wires.map((wire) => {
        const [from, to] = [ends.get(wire.from), ends.get(wire.to)];
        if (from === undefined || to === undefined) return null;

        const middle = (from.right + to.left) / 2;
        const curve = `M${from.right} ${from.y}C${middle} ${from.y} ${middle} ${to.y} ${to.left} ${to.y}`;
        return (
          <g key={`${wire.from} ${wire.to}`} className={wire.dimmed ? "dimmed" : undefined}>
            {wire.rate > 0 && <path d={curve} className="busy" strokeWidth={1.5 + (kWidthMax * wire.rate) / busiest} />}
            {wire.rate === 0 && wire.reached > 0 && <path d={curve} className="idle" />}
            {wire.unreachable > 0 && <path d={curve} className="lost" />}
          </g>
        );
      })}
    </svg>
  );
}
