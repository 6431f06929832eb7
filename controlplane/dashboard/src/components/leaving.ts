// Asks before the browser leaves a page that holds unsaved work: by a link, by Back, by a reload, or by closing the tab.
import { useEffect, useEffectEvent } from "react";

// `questionOf` returns what to ask, or undefined if nothing would be lost.
export function useQuestionOnLeaving(questionOf: () => string | undefined): void {
  const question = useEffectEvent(questionOf);
  useEffect(() => {
    const unload = (event: BeforeUnloadEvent): void => {
      if (question() !== undefined) event.preventDefault();
    };
    const move = (event: NavigateEvent): void => {
      const leavesPage = event.destination.sameDocument && !event.hashChange && event.navigationType !== "replace";
      const text = leavesPage && event.cancelable ? question() : undefined;
      if (text !== undefined && !window.confirm(text)) event.preventDefault();
    };
    const listening = new AbortController();
    window.addEventListener("beforeunload", unload, listening);
    // Older browsers lack the Navigation API, and only ask before they unload the page.
    (window.navigation as Navigation | undefined)?.addEventListener("navigate", move, listening);
    return () => listening.abort();
  }, []);
}
