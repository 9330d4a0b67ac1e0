// Sets the window title to the current page, to distinguish windows, tabs and history entries.
import { useEffect } from 'react'
import { findParentPage, matchClusterPage } from '#api/clusterPages.ts'

/**
 * Returns a title such as `web · Services`. A node's URL contains only its ID, so `findHostname` looks up
 * its name.
 */
export function clusterPageTitle(pathname: string, findHostname: (id: string) => string | undefined): string {
  const match = matchClusterPage(pathname)
  if (match === null) return 'Page not found'
  const { page, name } = match
  const title = page.title.replace(':name', () =>
    page.path === 'nodes/:node' ? (findHostname(name) ?? name) : name,
  )
  const parent = findParentPage(page)
  return parent === undefined ? title : `${title} · ${parent.title}`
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
