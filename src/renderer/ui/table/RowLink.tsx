// A link for table cells. It is a plain anchor and the table handles its clicks, so that rows do not need to
// subscribe to the router.
import { createContext, useContext, type ComponentProps, type MouseEvent } from 'react'
import { useHref, useNavigate } from 'react-router'

/** The href prefix of in-app links. */
const HrefPrefixContext = createContext('#/')

export interface RowLinkProps extends Omit<ComponentProps<'a'>, 'href'> {
  /** An in-app path that starts with a slash. */
  readonly to: string
}

export function RowLink({ to, ...props }: RowLinkProps) {
  const root = useContext(HrefPrefixContext)
  return <a {...props} href={root + to.slice(1)} />
}

/** Makes `RowLink` work in a table. Wrap the rows in `LinkContext`, and attach `onLinkClick` to the table. */
export function useRowLinks() {
  const root = useHref('/')
  const navigate = useNavigate()
  const onLinkClick = (event: MouseEvent) => {
    if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return
    const link = event.target instanceof Element ? event.target.closest('a') : null
    const to = link?.getAttribute('href') ?? ''
    if (link === null || link.target === '_blank' || !to.startsWith(root)) return
    event.preventDefault()
    void navigate(to.slice(root.length - 1))
  }
  return { LinkContext: HrefPrefixContext, root, onLinkClick }
}
