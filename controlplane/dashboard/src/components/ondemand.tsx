// Pages whose code is loaded when they are first shown. React's lazy() would do that too, but Suspense shows its fallback
// for at least 300 ms, and the page's queries would wait for it.
import { useEffect, useState, type ComponentType } from "react";

import { Skeleton } from "./basics";

export function onDemand<Props extends object>(load: () => Promise<{ default: ComponentType<Props> }>): ComponentType<Props> {
  let loaded: { default: ComponentType<Props> } | undefined;
  return function OnDemand(props: Props) {
    const [module, setModule] = useState(loaded);
    useEffect(() => void load().then((arrived) => setModule((loaded = arrived))), []);
    return module === undefined ? <Skeleton label="Loading" rows={6} /> : <module.default {...props} />;
  };
}
