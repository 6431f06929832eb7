// The recent changes of policy (docs/reference/undo.md).
import { usePolled, type Refresh } from "../api/hooks";
import type { ListChangesResponse } from "../api/responses.gen";

export const useHistory = (size: number, refresh: Refresh) => usePolled<ListChangesResponse>(["history", size], `changes?page_size=${size}`, refresh);
