// Sends a test event to a webhook, and shows the result in a toast.
import { post, type ApiError } from "../api/client";
import type { TestWebhookResponse } from "../api/responses.gen";
import { Badge, Trouble } from "../components/basics";
import { toast } from "../components/toast";
import { millis } from "../format";

export async function testWebhook(name: string): Promise<void> {
  toast(`Testing ${name}…`, null, true);
  try {
    const { delivered, status, error, took_ms } = (await post<TestWebhookResponse>(`webhooks/${encodeURIComponent(name)}/test`)).data;
    const result = (
      <div className="small-text wrap-any">
        <Badge tone={delivered ? "ok" : "bad"}>{delivered ? "Delivered" : "Not delivered"}</Badge> {error || `HTTP ${status} after ${millis(took_ms)}`}
      </div>
    );
    toast(`Tested ${name}`, result, true);
  } catch (error) {
    toast(`${name} was not tested`, <Trouble error={error as ApiError} />, true);
  }
}
