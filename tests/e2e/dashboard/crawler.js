// The part of crawler.py that runs in the page.
globalThis.crawler = (() => {
  const kBase = "/admin/dashboard";
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];
  const textOf = (element) => element?.textContent.trim() ?? "";
  const firstTextOf = (element) => (element.innerText || element.textContent).trim().split("\n")[0];
  const tick = () => new Promise((resolve) => setTimeout(resolve, 4));
  const here = () => location.pathname.slice(kBase.length) + location.search;

  let running = 0;
  const fetchNow = window.fetch;
  window.fetch = async (...request) => {
    running++;
    try {
      const response = await fetchNow(...request);
      await response.clone().arrayBuffer();
      return response;
    } finally {
      running--;
    }
  };

  // A response may start further calls, so the page must stay quiet for several turns of the event loop.
  async function settle() {
    const deadline = performance.now() + 50_000;
    for (let quiet = 0; quiet < 3; await tick()) {
      quiet = running === 0 && !document.querySelector(".skeleton, [aria-busy=true]") ? quiet + 1 : 0;
      if (performance.now() > deadline) throw new Error(`${here()} does not finish loading`);
    }
  }

  // The page in between makes the next one begin without the state of the previous one.
  async function go(address) {
    for (const each of ["/between", address]) {
      history.replaceState(null, "", kBase + each);
      window.dispatchEvent(new PopStateEvent("popstate"));
      await tick();
    }
    await settle();
  }

  const cellsOf = (row) => Object.fromEntries(all("thead th", row.closest("table")).map((th, i) => [textOf(th).replace(/[↑↓]/, ""), firstTextOf(row.cells[i])]));
  const nameOf = (element) => element.closest("[role=region], nav, section, ul")?.getAttribute("aria-label") ?? "";

  // `own` names the one figure that the link stands for. Without it, the link stands for all of `cells`.
  function describe(element, to) {
    const [tile, cell] = [element.closest(".tile"), element.closest("tbody :is(td, th)")];
    const link = { to, text: textOf(element), place: nameOf(element), cells: {}, own: "", isNavigation: element.closest("header.side, nav.tabs") !== null };
    if (tile !== null) {
      const own = textOf(tile.querySelector("dt"));
      return { ...link, place: own, own, cells: { [own]: textOf(tile.querySelector(".tile-value")), note: textOf(tile.querySelector(".tile-note")) } };
    }
    if (cell === null) return link;
    const cells = cellsOf(cell.parentElement);
    if (element.role === "menuitem") return { ...link, cells, place: `${link.place}: ${link.text}` };
    return { ...link, cells, own: cell.cellIndex === 0 ? "" : Object.keys(cells)[cell.cellIndex] };
  }

  const linksIn = (within) => all(`a[href^="${kBase}"]`, within).map((a) => describe(a, a.getAttribute("href").slice(kBase.length)));

  async function withMenu(button, use) {
    button.click();
    await tick();
    const result = use(button.nextElementSibling);
    if (button.ariaExpanded === "true") button.click();
    return result;
  }

  // Buttons and bars have no address, so they are pressed while the page cannot leave.
  function addressBehind(press) {
    let address = null;
    history.pushState = history.replaceState = (state, title, to) => (address = to.slice(kBase.length));
    press();
    delete history.pushState;
    delete history.replaceState;
    return address;
  }

  function buttonLinks() {
    return all("main tbody button.link").flatMap((button) => {
      const to = addressBehind(() => button.click());
      const link = describe(button, to);
      // The details of one request have advice that depends on its status.
      return to === null ? [] : [/[?&]id=/.test(to) ? { ...link, cells: {}, place: `${link.place}: ${link.cells.Status.slice(0, 3)}` } : link];
    });
  }

  function barLinks() {
    return all("figure:has(.leads)").flatMap((chart) => {
      const [title, area, rows] = [textOf(chart.querySelector("h2")), chart.querySelector(".u-over"), all("tbody tr", chart)];
      const { left, width } = area.getBoundingClientRect();
      return rows.flatMap((row, i) => {
        const sum = all("td", row).reduce((total, cell) => total + (Number(/^\$?([\d,.]+)($| \+)/.exec(textOf(cell))?.[1].replaceAll(",", "")) || 0), 0);
        if (sum === 0) return [];
        const to = addressBehind(() => area.dispatchEvent(new MouseEvent("click", { bubbles: true, clientX: left + ((i + 0.5) * width) / rows.length })));
        return [{ to, text: "", place: `Chart: ${title}`, own: title, cells: { [title]: String(sum) }, isNavigation: false }];
      });
    });
  }

  function errors() {
    const isMissing = textOf(document.querySelector("main")).includes("There is no such page");
    return [...all(".tone-bad[role=alert]").map(textOf), ...(isMissing ? ["there is no such page"] : [])];
  }

  return {
    async discover(address) {
      await go(address);
      const links = [...linksIn(document), ...buttonLinks(), ...barLinks()];
      const actions = []; // the table and the label of each entry that is not a link
      for (const button of all("[aria-haspopup=menu]")) {
        await withMenu(button, (menu) => {
          links.push(...linksIn(menu));
          actions.push(...all("button:enabled", menu).map((entry) => [nameOf(button), textOf(entry)]));
        });
      }
      return { links, actions };
    },

    async read(address) {
      await go(address);
      const tiles = Object.fromEntries(all("main .tile").map((tile) => [textOf(tile.querySelector("dt")), textOf(tile.querySelector(".tile-value"))]));
      const hasTiles = Object.keys(tiles).length > 0;
      const seen = { tiles, rows: [], errors: errors(), isEmpty: hasTiles ? tiles.Requests === "0" : document.querySelector("main .empty") !== null };
      for (let more = !hasTiles; more; ) {
        seen.rows.push(...all("main [role=region] tbody tr").map(cellsOf));
        const next = all("nav[aria-label^='Pages of'] button:enabled").find((button) => /^(Next|Older)$/.test(textOf(button)));
        more = next !== undefined;
        next?.click();
        if (more) await settle();
      }
      return seen;
    },

    // Chooses the entry in the first row that has it. It must open a dialog or report a result.
    async act(address, table, label) {
      await go(address);
      for (const button of all("[aria-haspopup=menu]").filter((each) => nameOf(each) === table)) {
        const choose = (menu) => all("button:enabled", menu).some((entry) => textOf(entry) === label && (entry.click(), true));
        if (await withMenu(button, choose)) break;
      }
      await settle();
      const problems = [...errors(), ...(document.querySelector("dialog, .toast") === null ? ["nothing happens"] : [])];
      for (const close of all("dialog [aria-label=Close], .toast .card-top > button")) close.click();
      await go("/between");
      return problems;
    },
  };
})();
null;
