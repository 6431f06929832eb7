// The title and the tabs of a section of the policy.
import type { ReactNode } from "react";

import { PageHead, Tabs } from "../components/shell";
import { kKinds, type Section } from "./kinds";

// `current`: a kind, "" for the section's first page, or the path of its last one.
export function SectionHead({ section, current, children }: { section: Section; current: string; children?: ReactNode }) {
  const tabs = [
    ...(section.first === undefined ? [] : [{ to: section.first.path, label: section.first.label, current: current === "" }]),
    ...section.kinds.map((path) => ({
      to: `/policy?kind=${path}`,
      label: kKinds.find((kind) => kind.path === path)?.label ?? path,
      current: path === current,
    })),
    ...(section.last === undefined ? [] : [{ to: section.last.path, label: section.last.label, current: current === section.last.path }]),
  ];
  return (
    <>
      <PageHead title={section.title} about={section.about}>
        {children}
      </PageHead>
      {tabs.length > 1 && <Tabs of={tabs} label={section.title} />}
    </>
  );
}
