// What a model costs by the catalog, which counts where no price is stored.
import { useQuery } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";

import { get, type Answer, type ApiError } from "../api/client";
import type { GetCatalogModelResponse } from "../api/responses.gen";
import { Trouble } from "../components/basics";
import { usd } from "../format";

export function CatalogPrice() {
  const [name, setName] = useState("");
  const found = useQuery<Answer<GetCatalogModelResponse>, ApiError>({
    queryKey: ["catalog", name],
    queryFn: ({ signal }) => get<GetCatalogModelResponse>(`catalog-models?name=${encodeURIComponent(name)}`, signal),
    enabled: name !== "",
  });
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    setName(String(new FormData(event.currentTarget).get("model")).trim());
  };
  return (
    <section className="card padded fields" aria-labelledby="catalog-price">
      <h2 id="catalog-price">What does a model cost?</h2>
      <form className="toolbar" onSubmit={submit}>
        <input type="search" name="model" required placeholder="gpt-4o" aria-label="Model" />
        <button type="submit">Look up</button>
      </form>
      {found.error !== null && name !== "" && <Trouble error={found.error} />}
      {found.data !== undefined && (
        <ul className="plain">
          {found.data.data.matches.map(({ service, model }) => {
            const price = model.prices.filter((one) => !one.effective_from || Date.parse(one.effective_from) <= found.dataUpdatedAt).pop();
            return (
              <li key={service}>
                <strong>{`${service}/${model.id}`}</strong>:{" "}
                {price === undefined ? "no price is known" : `${usd(price.input_per_mtok ?? 0)} for a million tokens in, ${usd(price.output_per_mtok ?? 0)} out`}
              </li>
            );
          })}
        </ul>
      )}
    </section>
  );
}
