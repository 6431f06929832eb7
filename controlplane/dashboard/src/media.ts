import { useSyncExternalStore } from "react";

function watch(query: string): () => boolean {
  const media = window.matchMedia(query);
  const subscribe = (run: () => void) => {
    media.addEventListener("change", run);
    return () => media.removeEventListener("change", run);
  };
  return () => useSyncExternalStore(subscribe, () => media.matches);
}

export const useNarrow = watch("(max-width: 760px)");
export const useDarkSystem = watch("(prefers-color-scheme: dark)");
