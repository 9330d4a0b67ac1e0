// The wizard's layout: a header with the steps and save status, the page content and a footer.
import { Button } from '@mantine/core'
import { IconX } from '@tabler/icons-react'
import { useEffect, useRef, type ReactNode } from 'react'
import { Link, useNavigate } from 'react-router'
import type { Setup } from '#shared/model/setup/setup.ts'
import { address } from '#api/pageUrls.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import { BackendLostBanner } from '../connections/BackendLostBanner.tsx'
import type { Headline } from './checkPageHeadline.ts'
import { resolveWizardPage, type SetupStepId } from './wizardSteps.ts'
import type { SetupStoreState } from './setupStore.ts'
import { useSetup } from './setupContext.ts'
import classes from './Setup.module.css'

export interface SetupFrameProps {
  readonly state: SetupStoreState
  readonly onRetry: () => void
  readonly page: SetupStepId
  readonly children: ReactNode
}

export function SetupFrame({ state, onRetry, page, children }: SetupFrameProps) {
  const { setup } = useSetup()
  const { list } = useConnections()
  const navigate = useNavigate()
  const cluster = list?.find((each) => each.connection.id === setup.connectionId)?.connection.name
  const close = () =>
    void navigate(setup.connectionId === null ? address.welcome : address.nodes(setup.connectionId))
  return (
    <div className={classes.frame}>
      <header className={classes.header}>
        <span className={classes.name}>
          {setup.kind === 'new' ? 'New swarm' : `Add servers to ${cluster ?? setup.choices.name}`}
        </span>
        <nav aria-label="Steps">
          <ol className={classes.steps}>
            <Step id="machines" number={1} current={page} title="Servers" />
            <Step id="check" number={2} current={page} title="Check and set up" />
          </ol>
        </nav>
        {state.error !== null ? (
          <span className={classes.saveError} role="alert">
            This page is out of date: {state.error.message} {state.error.hint}
          </span>
        ) : state.saving === 'refused' && state.saveError !== null ? (
          <span className={classes.saveError} role="alert">
            Not saved: {state.saveError.message} {state.saveError.hint}
            <Button size="xs" variant="default" onClick={onRetry}>
              Save again
            </Button>
          </span>
        ) : (
          <span className={classes.saved} role="status">
            {state.saving === 'saving' ? 'Saving' : statusLabels[setup.state]}
          </span>
        )}
        <Button
          variant="subtle"
          color="gray"
          className={classes.close ?? ''}
          leftSection={<IconX size={15} stroke={1.6} aria-hidden />}
          onClick={close}
        >
          Close
        </Button>
      </header>
      {children}
    </div>
  )
}

const statusLabels: Readonly<Record<Setup['state'], string>> = {
  draft: 'Draft saved. No server has been changed.',
  running: 'The setup will continue if you close this page',
  stopped: 'Stopped. Completed steps are kept.',
  undone: 'Setup undone. Your settings are saved as a draft.',
  done: 'Done',
}

interface StepProps {
  readonly id: SetupStepId
  readonly number: number
  readonly current: SetupStepId
  readonly title: string
}

/**
 * Shows a wizard step as a hexagon. A completed step has a check mark, the current step is filled, and later
 * steps are outlined.
 */
function Step({ id, number, current, title }: StepProps) {
  const { setup } = useSetup()
  const kind = id === current ? 'now' : id === 'machines' ? 'done' : 'ahead'
  // Only the Servers step can be a link. To go forward, the user must click the button in the footer, because
  // that button also saves the server addresses.
  const canOpen = id === 'machines' && id !== current && resolveWizardPage(setup, id) === id
  const content = (
    <>
      <svg width="22" height="24" viewBox="0 0 22 24" aria-hidden="true">
        <path d={hexagonPath(11, 12, 10)} />
        {kind === 'done' ? (
          <path className={classes.tick} d="m7.2 12.3 2.6 2.5 5-5.3" />
        ) : (
          <text x="11" y="16" textAnchor="middle">
            {number}
          </text>
        )}
      </svg>
      {title}
    </>
  )
  return (
    <li data-kind={kind} aria-current={id === current ? 'step' : undefined}>
      {canOpen ? <Link to={address.setup(setup.id, id)}>{content}</Link> : <span>{content}</span>}
    </li>
  )
}

export interface PageLayoutProps extends Headline {
  readonly children: ReactNode
  /** Always visible below the content. */
  readonly footer: ReactNode
  /** The error from the last action, shown above the buttons. */
  readonly problem?: ReactNode
}

export function PageLayout({ title, description, children, footer, problem }: PageLayoutProps) {
  const heading = useRef<HTMLHeadingElement>(null)
  // Focus the heading unless a field already has focus.
  useEffect(() => {
    if (document.activeElement === document.body) heading.current?.focus({ preventScroll: true })
  }, [])
  return (
    <>
      <main id="content" className={classes.content}>
        <BackendLostBanner />
        <div className={classes.scroll} tabIndex={-1}>
          <div>
            <h1 ref={heading} tabIndex={-1} className={classes.title} aria-live="polite">
              {title}
            </h1>
            <p className={classes.description}>{description}</p>
          </div>
          {children}
        </div>
      </main>
      <footer className={classes.footer}>
        {problem}
        <div className={classes.footerRow}>{footer}</div>
      </footer>
    </>
  )
}
