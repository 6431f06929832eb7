// Pages whose code is loaded when they are first shown. React's lazy() would do that too, but Suspense shows its fallback
// for at least 300 ms, and the page's queries would wait for it.
import { Component, useEffect, useState, type ComponentType, type ReactNode } from "react";

import { Skeleton } from "./basics";
import { PageHead } from "./shell";

// Only a reload helps: a browser remembers that a module has failed, and after an upgrade the files have other names.
function Failure({ title, advice, error }: { title: string; advice: string; error: unknown }) {
  return (
    <>
      <PageHead title={title} />
      <div className="notice tone-bad" role="alert">
        <div>
          {advice}
          <div className="muted small-text wrap-any">{String(error)}</div>
        </div>
        <button type="button" onClick={() => window.location.reload()}>
          Reload
        </button>
      </div>
    </>
  );
}

// Without it, React removes the whole dashboard when one page throws.
class Boundary extends Component<{ children: ReactNode }, { failed?: { error: unknown } }> {
  override state: { failed?: { error: unknown } } = {};

  static getDerivedStateFromError(error: unknown) {
    return { failed: { error } };
  }

  override render() {
    const { failed } = this.state;
    return failed === undefined ? this.props.children : <Failure title="This page cannot be shown" advice="The node may run another version than this dashboard." error={failed.error} />;
  }
}

export function onDemand<Props extends object>(load: () => Promise<{ default: ComponentType<Props> }>): ComponentType<Props> {
  let loaded: { default: ComponentType<Props> } | undefined;
  return function OnDemand(props: Props) {
    const [module, setModule] = useState(loaded);
    const [failed, setFailed] = useState<{ error: unknown }>();
    useEffect(() => {
      load().then(
        (arrived) => setModule((loaded = arrived)),
        (error: unknown) => setFailed({ error }),
      );
    }, []);
    if (module !== undefined) {
      return (
        <Boundary>
          <module.default {...props} />
        </Boundary>
      );
    }
    return failed === undefined ? <Skeleton label="Loading" rows={6} /> : <Failure title="This page could not be loaded" advice="The node is unreachable, or it was upgraded." error={failed.error} />;
  };
}
