// Lists show a key in a shortened form, which people copy in place of the secret.
import { ApiError } from "../api/client";

// Also rejects what no header can carry. The browser would report that like a node that is down.
export function checkWholeKey(key: string): void {
  if (/…|\.\.\.|\*\*\*\*/.test(key)) throw new ApiError(400, "", "This is not a whole key, but the shortened form that lists show. The secret is shown only when a key is created or rotated.", "");
  if (!/^[!-~]+$/.test(key)) throw new ApiError(400, "", "This is not a whole key. A key has only visible ASCII characters, and no spaces.", "");
}
