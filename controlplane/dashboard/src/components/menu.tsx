// The actions of a row, behind one button. The browser's popover closes it on Escape and on a click elsewhere.
import { useEffect, useRef, useState, type KeyboardEvent } from "react";

import { ActionButton, type Permission } from "./action";
import { Link } from "./basics";
import { useMayOpen } from "./reach";

export type MenuItem = { label: string } & ({ to: string } | { run: () => void; needs?: Permission; team?: boolean; danger?: boolean });

const kUsable = "a, button:enabled";

function onKey(event: KeyboardEvent<HTMLElement>): void {
  const items = [...event.currentTarget.querySelectorAll<HTMLElement>(kUsable)];
  const at = items.indexOf(document.activeElement as HTMLElement);
  if (event.key === " " && items[at] instanceof HTMLAnchorElement) {
    event.preventDefault();
    items[at].click();
  }
  const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
  if (to === undefined) return;
  event.preventDefault();
  items.at(to % items.length)?.focus();
}

export function Menu({ of, items }: { of: string; items: MenuItem[] }) {
  const mayOpen = useMayOpen();
  const [open, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const menu = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!open || menu.current === null || button.current === null) return;
    const popover = menu.current;
    popover.showPopover();
    const { right, top, bottom } = button.current.getBoundingClientRect();
    const fits = bottom + popover.offsetHeight < window.innerHeight;
    popover.style.left = `${Math.max(4, right - popover.offsetWidth) + window.scrollX}px`;
    popover.style.top = `${(fits ? bottom : top - popover.offsetHeight) + window.scrollY}px`;
    popover.querySelector<HTMLElement>(kUsable)?.focus({ preventScroll: true });
  }, [open]);
  // A dialog gives the focus back to where it was, so that must not be an item.
  const close = () => {
    setOpen(false);
    button.current?.focus();
  };
  const choose = (run: () => void) => () => {
    close();
    run();
  };
  const offered = items.filter((item) => !("to" in item) || mayOpen(item.to));
  if (offered.length === 0) return null;
  return (
    <>
      <button ref={button} type="button" className="ghost icon" aria-label={`Actions for ${of}`} aria-haspopup="menu" aria-expanded={open} onClick={() => setOpen(!open)}>
        <svg viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
          <path d="M3 8h.01M8 8h.01M13 8h.01" stroke="currentColor" strokeWidth="2.4" strokeLinecap="round" />
        </svg>
      </button>
      {open && (
        <div ref={menu} popover="auto" role="menu" aria-label={`Actions for ${of}`} className="popup" onKeyDown={onKey} onToggle={(event) => event.newState === "closed" && setOpen(false)}>
          {offered.map((item) =>
            "to" in item ? (
              <Link key={item.label} to={item.to} role="menuitem" onFollow={close}>
                {item.label}
              </Link>
            ) : (
              <ActionButton key={item.label} role="menuitem" needs={item.needs} team={item.team} data-danger={item.danger} onClick={choose(item.run)}>
                {item.label}
              </ActionButton>
            ),
          )}
        </div>
      )}
    </>
  );
}
