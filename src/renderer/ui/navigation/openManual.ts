import { matchClusterPage } from '#api/clusterPages.ts'
import { address } from '#api/pageUrls.ts'

function getManualTopic(url: string): string {
  if (url.startsWith('/setup/')) return 'guides/setup'
  if (url.startsWith(address.settings)) return 'reference/install#desktop-app'
  const match = matchClusterPage(url)
  if (match === null) return 'getting-started'
  const { manual, manualByTab = {} } = match.page
  return new Map(Object.entries(manualByTab)).get(match.tab) ?? manual
}

/** @param url the route of a page, with its query string */
export const getManualUrl = (url: string): string =>
  `/manual/${getManualTopic(url).replace('/', '-').replace(/#|$/, '.html$&')}`

/** Opens the manual at the topic of the current page. */
export function openManual(): void {
  window.open(getManualUrl(location.hash.slice(1)), '_blank', 'noopener')
}
