/** The placeholder that a panel shows before any cluster state has been received. */
export function NoClusterData() {
  return <p className="empty">Waiting for the cluster…</p>;
}
