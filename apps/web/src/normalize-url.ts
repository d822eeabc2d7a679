/**
 * Decodes HTML entities in the query string, as the server does. This module is imported first, so
 * all other code reads the normalized URL.
 */
import { unescapeAmpersands } from "@raftarium/protocol/shown-source";

const { search, pathname, hash } = location;
const query = unescapeAmpersands(search);
if (query !== search) history.replaceState(null, "", `${pathname}${query}${hash}`);
