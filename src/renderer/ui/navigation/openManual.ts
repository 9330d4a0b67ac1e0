import { matchClusterPage } from '../../api/clusterPages.ts'

function getManualTopic(pathname: string): string {
  if (pathname.startsWith('/setup/')) return 'setup'
  return matchClusterPage(pathname)?.page.manual ?? 'getting-started'
}

/** Opens the manual at the topic of the current page. */
export function openManual(): void {
  window.open(`/manual/${getManualTopic(location.hash.slice(1))}.html`, '_blank', 'noopener')
}
