import { Tabs } from '@mantine/core'
import type { ReactNode } from 'react'
import { useNavigate } from 'react-router'
import { CommandLine } from '../CommandLine.tsx'
import { LoadingRows } from './LoadingRows.tsx'
import { LoadError, Page, type LoadErrorProps, type PageProps } from './Page.tsx'
import classes from './DetailPage.module.css'

export interface DetailPageProps extends PageProps, LoadErrorProps {
  /** A `DetailHeader`. */
  readonly head?: ReactNode
  /** The text to show while loading. It is not shown if `error` is set. */
  readonly loading?: string | null
}

/**
 * The layout of an object's detail page. The last child is usually `DetailTabs` or `DetailBody`. If the object
 * does not exist, render `NotFound` instead.
 */
export function DetailPage(props: DetailPageProps) {
  const { head, loading = null, error = null, errorTitle, onRetry, children, ...page } = props
  return (
    <Page {...page}>
      {head}
      <LoadError error={error} errorTitle={errorTitle} onRetry={onRetry} />
      {loading !== null && error === null && <LoadingRows label={loading} rows={8} />}
      {children}
    </Page>
  )
}

/** A scrolling column of panels. */
export function DetailBody({ children }: { readonly children: ReactNode }) {
  return <div className={classes.body}>{children}</div>
}

export interface DetailTab<Id extends string = string> {
  readonly id: Id
  readonly label: string
  readonly count?: number | null | undefined
  /** A status icon after the label. */
  readonly icon?: ReactNode
  /** Controls at the right end of the tab bar. */
  readonly tools?: ReactNode
  /** The Docker command that prints the same information as this tab. It is shown below the content. */
  readonly command?: string | readonly string[]
  /** If true, the tab is not listed in the tab bar, but can still be opened by its URL. */
  readonly hidden?: boolean
  /** If true, a short window hides the page's `summary` while this tab is open. */
  readonly needsHeight?: boolean
  /** Mounted only while the tab is open. */
  readonly content: ReactNode
}

export interface DetailTabsProps<Id extends string = string> {
  readonly tabs: readonly DetailTab<Id>[]
  readonly current: string
  /** The object's facts and notices. They follow the tab bar, so that hiding them does not move the tabs. */
  readonly summary?: ReactNode
  /** Why the object is unhealthy. Shown on every tab. */
  readonly diagnosis?: ReactNode
  readonly href: (id: Id) => string
  /** Replaces the default navigation to `href`. */
  readonly onChange?: (id: Id) => void
  /** If false, arrow keys move the focus between tabs without opening them. */
  readonly activateOnFocus?: boolean
}

export function DetailTabs<Id extends string>({
  tabs,
  current,
  summary,
  diagnosis,
  href,
  onChange,
  activateOnFocus = true,
}: DetailTabsProps<Id>) {
  const navigate = useNavigate()
  const select = onChange ?? ((id: Id) => void navigate(href(id)))
  const activeTab = tabs.find(({ id }) => id === current)
  const visible = tabs.filter(({ hidden }) => !hidden)
  return (
    <>
      <Tabs
        className={classes.tabs}
        value={current}
        keepMounted={false}
        activateTabWithKeyboard={activateOnFocus}
        onChange={(value) => {
          const tab = tabs.find(({ id }) => id === value)
          if (tab !== undefined) select(tab.id)
        }}
      >
        <div className={classes.list}>
          <Tabs.List>
            {visible.map(({ id, label, count = null, icon }) => (
              <Tabs.Tab key={id} value={id} data-href={href(id)} rightSection={icon}>
                {label} {count !== null && <span className={classes.count}>{count}</span>}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          {activeTab?.tools}
        </div>
        <div className={classes.intro}>
          {diagnosis}
          <div className={classes.summary} data-optional={activeTab?.needsHeight}>
            {summary}
          </div>
        </div>
        {tabs.map(({ id, content }) => (
          <Tabs.Panel key={id} value={id} className={classes.panel}>
            {content}
          </Tabs.Panel>
        ))}
      </Tabs>
      {activeTab?.command !== undefined && (
        <div className={classes.command}>
          <CommandLine commands={activeTab.command} />
        </div>
      )}
    </>
  )
}
