// People as the admin API reports them. A person is the last segment of a user path.
import { queryOf } from "../traffic/api";

export const personOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);

const inAddress = (period: string) => (period === "this_month" ? "" : period);

export const peopleOf = (path: string, period: string) => `/people?${queryOf({ path: path === "/" ? "" : path, period: inAddress(period) })}`;
export const teamOf = (path: string, period: string) => `/teams?${queryOf({ path, period: inAddress(period) })}`;
export const pageOf = (name: string, period = "this_month") => `/people?${queryOf({ name, period: inAddress(period) })}`;
