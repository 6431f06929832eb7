// Makes another region the primary one.
import { useState, type ReactNode } from "react";

import type { SwitchRegionResponse } from "../api/responses.gen";
import { Field } from "../components/basics";
import { ConfirmDialog } from "./confirm";

export function RegionDialog({ regions, primary, onClose }: { regions: string[]; primary: string; onClose: () => void }): ReactNode {
  const [region, setRegion] = useState(regions.find((each) => each !== primary) ?? "");
  return (
    <ConfirmDialog<SwitchRegionResponse> title="Switch the region" word={region || "reset"} action="Switch" path="failover/region" body={{ region }} done={({ primary_region }) => `${primary_region} is the primary region.`} onClose={onClose}>
      <p>{primary} is the primary region. The load balancer sends all traffic to the one that you choose, until the next switch.</p>
      <Field label="Primary region">
        {(id) => (
          <select id={id} value={region} onChange={(event) => setRegion(event.target.value)}>
            {regions.map((each) => (
              <option key={each}>{each}</option>
            ))}
            <option value="">As in the settings</option>
          </select>
        )}
      </Field>
    </ConfirmDialog>
  );
}
