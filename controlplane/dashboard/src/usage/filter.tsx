// The filters of usage that a page has in its address, and the buttons that remove them.
import { useKeyName } from "../keys/name";
import { useParam } from "../router";

export function useUsageFilter() {
  const [provider, setProvider] = useParam("provider", "");
  const [model, setModel] = useParam("model", "");
  const [alias, setAlias] = useParam("alias", "");
  const [key, setKey] = useParam("key", "");
  const [path, setPath] = useParam("path", "");
  const [tag, setTag] = useParam("tag", "");
  const narrowed = [
    { label: "Provider", value: provider, set: setProvider },
    { label: "Model", value: model, set: setModel },
    { label: "Alias", value: alias, set: setAlias },
    { label: "Key", value: useKeyName(key), set: setKey },
    { label: "Team", value: path, set: setPath },
    { label: "Tag", value: tag, set: setTag },
  ].filter(({ value }) => value !== "");
  return { filter: { provider, model, alias, auth_key_id: key, user_path: path, tag }, narrowed, setProvider, setModel, setAlias, setKey, setPath, setTag };
}

export function FilterButtons({ narrowed }: Pick<ReturnType<typeof useUsageFilter>, "narrowed">) {
  return narrowed.map(({ label, value, set }) => (
    <button key={label} type="button" onClick={() => set("", true)} title={`Show every ${label.toLowerCase()} again`}>
      {label} {value} ✕
    </button>
  ));
}
