import { matchClusterPage } from '../../api/clusterPages.ts'

function getManualTopic(pathname: string): string {
  if (pathname.startsWith('/setup/')) return 'setup'
  return matchClusterPage(pathname)?.page.manual ?? 'getting-started'
}

export const getManualUrl = (topic: string): string => `/manual/${topic.replace(/#|$/, '.html$&')}`

/** Opens the manual at the topic of the current page. */
export function openManual(): void {
  window.open(getManualUrl(getManualTopic(location.hash.slice(1))), '_blank', 'noopener')
}
