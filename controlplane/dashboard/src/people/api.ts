// People as the admin API reports them. A person is the last segment of a user path.
import { queryOf } from "../traffic/api";

export const personOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);
export const pageOf = (name: string, period = "this_month") => `/people?${queryOf({ name, period: period === "this_month" ? "" : period })}`;
