// Sets the window title to the current page, to distinguish windows, tabs and history entries.
import { useEffect } from 'react'
import { matchPath } from 'react-router'

/**
 * The window title for each cluster page, by URL pattern. The first matching pattern is used. In a title,
 * `:name` is replaced with the name of the object that the page shows.
 */
const clusterTitles: readonly (readonly [route: string, title: string])[] = [
  ['overview', 'Overview'],
  ['topology', 'Topology'],
  ['nodes', 'Nodes'],
  ['nodes/network-test', 'Network test · Nodes'],
  ['nodes/:name', ':name · Nodes'],
  ['services', 'Services'],
  ['services/new', 'New service · Services'],
  ['services/:name/edit', 'Edit :name · Services'],
  ['services/:name/tasks/:task/:tab?', 'Task of :name · Services'],
  ['services/:name/:tab?', ':name · Services'],
  ['logs', 'Logs'],
  ['stacks', 'Stacks'],
  ['stacks/+new', 'New stack · Stacks'],
  ['stacks/+templates', 'Templates · Stacks'],
  ['stacks/:name/edit', 'Edit :name · Stacks'],
  ['stacks/:name/*', ':name · Stacks'],
  ['apps', 'Apps'],
  ['apps/+new', 'New app · Apps'],
  ['apps/:name/:tab?', ':name · Apps'],
  ['storage', 'Storage'],
  ['storage/+new', 'New volume · Storage'],
  ['storage/+shares', 'Shares · Storage'],
  ['storage/+backups', 'Backups · Storage'],
  ['storage/:name', ':name · Storage'],
  ['secrets', 'Secrets & configs'],
  ['secrets/:kind/:name', ':name · Secrets & configs'],
  ['networks', 'Networks'],
  ['networks/:name', ':name · Networks'],
  ['images', 'Images'],
  ['alerts', 'Alerts'],
  ['automation', 'Automation'],
  ['activity', 'Activity'],
  ['cluster', 'Cluster'],
  ['cluster/recovery', 'Recovery · Cluster'],
]

/**
 * Returns a title such as `web · Services`. A node's URL contains only its ID, so `findHostname` looks up
 * its name.
 */
export function clusterPageTitle(pathname: string, findHostname: (id: string) => string | undefined): string {
  for (const [route, title] of clusterTitles) {
    const pattern: string = `/c/:connectionId/${route}`
    const match = matchPath(pattern, safeDecode(pathname))
    if (match === null) continue
    const { name = '' } = match.params
    return title.replace(':name', () => (route === 'nodes/:name' ? (findHostname(name) ?? name) : name))
  }
  return 'Page not found'
}

export function usePageTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · Swarmdeck`
    // Reset the title, in case the next page does not set one.
    return () => {
      document.title = 'Swarmdeck'
    }
  }, [title])
}

function safeDecode(pathname: string): string {
  try {
    return decodeURIComponent(pathname)
  } catch {
    return pathname
  }
}
