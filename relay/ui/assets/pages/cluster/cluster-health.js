// @ts-check
// The texts and colours for the server's findings about the cluster.

/** @typedef {'ok' | 'notice' | 'problem' | 'critical'} Severity */
/** @typedef {{check: string, severity: Severity, message: string, remedy: string, node?: string}} Finding */
/** @typedef {{findings: Finding[], availability: string}} Cluster */
/** @typedef {{status: string, leaving?: boolean, drained?: boolean, problems?: {unfit: boolean}[]}} Node */
/** @typedef {{level: string, title: string, text: string}} Note */

// The class of a note for each severity, the worst first.
const levels = {critical: 'bad', problem: 'warn', notice: ''};

/**
 * clusterNotes returns the findings that are not ok, the worst first.
 *
 * @param {Cluster} cluster
 * @returns {Note[]}
 */
export function clusterNotes({findings}) {
  const shown = findings.filter(f => f.check !== 'deliveries'); // every page has a banner for the pause
  return Object.entries(levels).flatMap(([severity, level]) =>
    shown.filter(f => f.severity === severity).map(f => ({level, ...texts(f)})),
  );
}

/**
 * clusterFault returns the worst finding that needs attention.
 *
 * @param {Cluster} cluster
 * @returns {Note | undefined}
 */
export function clusterFault(cluster) {
  return clusterNotes(cluster).find(note => note.level !== levels.notice);
}

function texts(/** @type {Finding} */ {check, message, remedy}) {
  return {title: sentence(`${check}: ${message}`), text: sentence(remedy)};
}

/** sentence adds a full stop and a capital letter. A name such as node-1 or secret.key keeps its case. */
function sentence(/** @type {string} */ text) {
  return text.replace(/^[a-z](?=[a-z]*[,:]? )/, letter => letter.toUpperCase()).replace(/([^.])$/, '$1.');
}

/** nodeState returns the word for a node's badge. */
export function nodeState(/** @type {Node} */ {status, leaving, drained, problems = []}) {
  if (leaving) return 'leaving';
  if (status !== 'ready') return status;
  if (drained) return 'drained';
  return problems.some(p => p.unfit) ? 'unfit' : status;
}
