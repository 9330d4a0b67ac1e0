// The layout around every page: cluster rail, header, sidebar, terminals, operations tray and command palette.
import { memo, useEffect, useRef, useState, type ReactNode } from 'react'
import { Navigate, NavigationType, Outlet, useLocation, useMatch, useNavigationType } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import { ActionFixes } from '../actions/ActionFixes.tsx'
import { ClusterContext, useLiveCluster, useTransportStatus } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import typography from '#ui/typography.module.css'
import { ChannelOffer } from '../alerts/ChannelOffer.tsx'
import { HostOfferBar } from '../alwaysOnHost/HostOfferBar.tsx'
import { ConnectionDialogs } from '../connections/ConnectionDialogs.tsx'
import { DesktopEvents } from '../desktop/DesktopEvents.tsx'
import { OperationsTray } from '../operations/OperationsTray.tsx'
import { Palette } from '../palette/Palette.tsx'
import { ForwardedPorts } from '../portForwarding/ForwardedPorts.tsx'
import { TerminalDock } from '../terminals/TerminalDock.tsx'
import { ClusterHeader } from './ClusterHeader.tsx'
import { DeletedPasswordsBanner } from './DeletedPasswordsBanner.tsx'
import { rememberPosition } from './HistoryButtons.tsx'
import { OfflineBanner } from './OfflineBanner.tsx'
import { NonClusterHeader } from './NonClusterHeader.tsx'
import { ClusterRail } from './ClusterRail.tsx'
import { Sidebar } from './Sidebar.tsx'
import { useGlobalShortcuts } from './useGlobalShortcuts.tsx'
import { BackendLostBanner } from '../connections/BackendLostBanner.tsx'
import classes from './Frame.module.css'
import { DialogProvider } from './DialogProvider.tsx'

export function Frame() {
  const connectionId = useMatch('/c/:connectionId/*')?.params.connectionId ?? null
  const isSetup = useMatch('/setup/*') !== null
  useGlobalShortcuts()
  return <FrameLayout connectionId={connectionId} isSetup={isSetup} />
}

interface FrameLayoutProps {
  readonly connectionId: string | null
  readonly isSetup: boolean
}

/** Memoized, so that it does not rerender on every URL change, such as each keystroke in a filter. */
const FrameLayout = memo(function FrameLayout({ connectionId, isSetup }: FrameLayoutProps) {
  const transport = useTransportStatus()
  if (transport.state === 'refused') return <TokenRefused error={transport.error} />
  return (
    <DialogProvider>
      <ConnectionDialogs>
        <div className={classes.frame}>
          <a href="#content" className={classes.skip} onClick={focusContent}>
            Skip to the content
          </a>
          <HostOfferBar />
          <ClusterRail current={connectionId} />
          {isSetup ? (
            // The setup wizard has its own header and footer.
            <div className={classes.setup}>
              <Outlet />
            </div>
          ) : connectionId === null ? (
            <PlainFrame />
          ) : (
            <ClusterFrame key={connectionId} connectionId={connectionId} />
          )}
          <TerminalDock connectionId={connectionId} />
          <ForwardedPorts />
          <OperationsTray connectionId={connectionId} />
        </div>
        <Palette connectionId={connectionId} />
        <DesktopEvents />
      </ConnectionDialogs>
    </DialogProvider>
  )
})

function PlainFrame() {
  return (
    <>
      <NonClusterHeader />
      <Content />
    </>
  )
}

function ClusterFrame({ connectionId }: { readonly connectionId: string }) {
  const store = useLiveCluster(connectionId)
  // The cluster can be removed while its page is open, for example by undoing its setup.
  const [wasOpen, setWasOpen] = useState(false)
  if (store !== null && !wasOpen) setWasOpen(true)
  if (store === null) return wasOpen ? <Navigate to={address.welcome} replace /> : <PlainFrame />
  return (
    <ClusterContext value={store}>
      <ClusterHeader />
      <Sidebar />
      <ActionFixes connectionId={connectionId}>
        <Content banner={<ChannelOffer />} />
      </ActionFixes>
    </ClusterContext>
  )
}

function Content({ banner }: { readonly banner?: ReactNode }) {
  const ref = useScrollAndFocusRestoration()
  const { pathname } = useLocation()
  return (
    // The URL can change before the page renders. `data-page` identifies the page that is actually shown.
    <main id="content" className={classes.content} data-page={pathname}>
      <BackendLostBanner />
      <OfflineBanner />
      <DeletedPasswordsBanner />
      {banner}
      <div ref={ref} className={classes.scroll} tabIndex={-1}>
        <Outlet />
      </div>
    </main>
  )
}

/** Scrolls a new page to the top and focuses it. Going back restores the scroll position and the focus. */
function useScrollAndFocusRestoration() {
  const ref = useRef<HTMLDivElement>(null)
  const scrollPositions = useRef(new Map<string, number>())
  const focusSelectors = useRef(new Map<string, string>())
  const { key, pathname } = useLocation()
  const kind = useNavigationType()
  useEffect(() => rememberPosition(kind === NavigationType.Push), [key, kind])
  useEffect(() => {
    const element = ref.current
    const remembered = scrollPositions.current
    if (element === null) return undefined
    element.scrollTop = kind === NavigationType.Pop ? (remembered.get(key) ?? 0) : 0
    const remember = () => void remembered.set(key, element.scrollTop)
    element.addEventListener('scroll', remember, { passive: true })
    return () => element.removeEventListener('scroll', remember)
    // Depend only on the path, so that changing the query string, such as a filter, does not reset the scroll.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [pathname])
  useEffect(() => {
    const element = ref.current
    const remembered = focusSelectors.current
    const remember = ({ target }: FocusEvent) => {
      const selector = target instanceof Element ? selectorOf(target) : null
      if (selector !== null) remembered.set(key, selector)
    }
    element?.addEventListener('focusin', remember)
    return () => element?.removeEventListener('focusin', remember)
  }, [key])
  // The stack editor's steps are pages with the same path.
  const step = new URLSearchParams(useLocation().search).get('step')
  useEffect(() => {
    // Focus the new page only if nothing else, such as a sidebar link, has focus.
    const focused = document.activeElement
    if (focused !== document.body && !focused?.closest('[hidden]')) return
    const selector = kind === NavigationType.Pop ? focusSelectors.current.get(key) : undefined
    const previous = selector === undefined ? null : ref.current?.querySelector<HTMLElement>(selector)
    ;(previous ?? ref.current)?.focus({ preventScroll: true })
    // oxlint-disable-next-line react/exhaustive-deps -- as above
  }, [pathname, step])
  return ref
}

/** Builds a selector that finds the same row or link after the page is rendered again. */
function selectorOf(element: Element): string | null {
  const row = element.closest<HTMLElement>('[data-row]')?.dataset['row']
  if (row !== undefined) return `[data-row="${CSS.escape(row)}"]`
  const link = element.closest('a')?.getAttribute('href')
  return link ? `a[href="${CSS.escape(link)}"]` : null
}

/** Focuses the content programmatically. A plain `#content` link would conflict with hash routing. */
function focusContent(event: { preventDefault(): void }): void {
  event.preventDefault()
  document.querySelector<HTMLElement>('#content > [tabindex]')?.focus()
}

/** Shown if the access token is missing or no longer valid. */
function TokenRefused({ error }: { readonly error: AppErrorData }) {
  return (
    <main className={classes.fullPage}>
      <div className={classes.notice}>
        <h1 className={typography.visuallyHidden}>Swarmdeck</h1>
        <ErrorNotice error={error} title="Access denied." />
        <p style={{ margin: '16px 0 8px', color: 'var(--sd-text2)' }}>
          If an admin sent you this link, it may have expired or been revoked. If you run Swarmdeck without
          --token-file, it prints a new link each time it starts. Open the newest link. If Swarmdeck is no
          longer running, start it again:
        </p>
        <CommandLine commands="npm run serve" label="Command" />
      </div>
    </main>
  )
}
