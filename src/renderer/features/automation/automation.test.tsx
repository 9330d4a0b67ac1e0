import { cleanup, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useEffect } from 'react'
import { useNavigate } from 'react-router'
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { automationState } from '#shared/state/automation.ts'
import { address } from '#api/pageUrls.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { InitialTriggerContext } from '../ruleTriggers/useTrigger.ts'
import { AutomationPage } from './AutomationPage.tsx'
import { RuleEditor } from './RuleEditor.tsx'
import { stub } from '#testing/stub.ts'
import { useCluster } from '#api/clusterHooks.ts'

const when = { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'Asia/Tokyo' }
const scale = { kind: 'service.scale', service: 'web', replicas: 2, stackFile: true }
const failedRun = {
  id: 1,
  ruleId: 'r1',
  ruleName: 'Nightly',
  trigger: 'schedule',
  why: 'schedule',
  beganAt: '2026-01-01T03:00:00.000Z',
  endedAt: '2026-01-01T03:00:05.000Z',
  outcome: 'failed',
  exitCode: 3,
  detail: 'The job failed',
  log: ['no such table'],
}
const ruleWith = (fields: object = {}) =>
  automationState.parse({
    id: 'r1',
    connectionId: 'c1',
    name: 'Nightly',
    on: true,
    by: 'ana',
    when,
    actions: [scale],
    nextAt: '2026-01-02T18:00:00.000Z',
    last: null,
    ...fields,
  })
const services = [
  service({ id: 's1', name: 'web', image: 'web:1.0.0', stack: 'shop' }),
  service({ id: 's2', name: 'api', image: 'api:2.0.0@sha256:abc' }),
  service({
    id: 's3',
    name: 'report',
    restart: 'none',
    labels: { 'swarm.cronjob.enable': 'true', 'swarm.cronjob.schedule': '0 3 * * *' },
  }),
]
const preview = {
  title: 'Change it?',
  intro: '',
  consequences: [],
  commands: [],
  confirm: 'Change it',
  destructive: false,
  typedName: null,
  note: null,
  asOf: '2026-01-01T10:00:00.000Z',
}

function renderPage(fields: object = {}, answers: FakeHandlers = {}, page = <AutomationPage />) {
  const rule = ruleWith(fields)
  return renderCluster(page, {
    snapshot: { services },
    answers: {
      'automation.watch': () => [{ rules: [rule], runs: rule.last ? [rule.last] : [], followsLabels: false }],
      'automation.readSchedule': ({ timeZone }: { timeZone: string }) => ({ ...when, timeZone, next: [] }),
      'automation.add': () => rule,
      'actions.preview': () => preview,
      ...answers,
    },
  })
}

const user = userEvent.setup({ delay: null })
async function press(name: string): Promise<void> {
  const button = await screen.findByText(name, { selector: 'button *' })
  await waitFor(() => expect(button.closest('button')).toBeEnabled())
  await user.click(button)
}
async function choose(label: string, option: string | RegExp): Promise<void> {
  await user.click(screen.getByLabelText(label, { selector: 'input' }))
  await user.click(await screen.findByText(option, { selector: '[role=option] *' }))
}
async function fill(label: string, text: string): Promise<void> {
  await user.clear(await screen.findByLabelText(label, { selector: 'input, textarea' }))
  await user.paste(text)
}
async function edit(fields: object = {}, answers: FakeHandlers = {}) {
  const { inputsOf } = renderPage(fields, answers)
  await user.click(await screen.findByLabelText('Actions for Nightly'))
  await press('Edit…')
  return () => inputsOf('automation.change')
}
const runs = () => screen.findByLabelText('Runs of Nightly')

describe('the run history of a rule', () => {
  it('opens on a click and shows the reason, exit code and output of a run', async () => {
    renderPage({ last: failedRun })
    await user.click(await screen.findByText('Nightly'))
    const pane = await runs()
    expect(await within(pane).findByText('no such table')).toBeVisible()
    expect(pane).toHaveTextContent(/The job failed.*exit code 3/)
    expect(screen.queryByRole('dialog')).toBeNull()
  })

  it('opens with Enter or from the menu, and shows when the first run is scheduled', async () => {
    renderPage()
    ;(await screen.findByText('Nightly')).closest('tr')?.focus()
    await user.keyboard('{Enter}')
    await within(await runs()).findByText(/3 January, 03:00 \(Asia\/Tokyo\)/)
    await user.keyboard('{Escape}')
    expect(screen.queryByLabelText('Runs of Nightly')).toBeNull()
    await user.click(screen.getByLabelText('Actions for Nightly'))
    await press('Show runs')
    await runs()
  })

  it('opens from a link in an alert, and offers to take over a rule whose token was revoked', async () => {
    function Linked() {
      const navigate = useNavigate()
      useEffect(() => void navigate(address.rule('c1', 'r1')), [navigate])
      return <AutomationPage />
    }
    const problem = { code: 'tokenRevoked', text: 'Token gone', since: failedRun.beganAt }
    const { inputsOf } = renderPage({ on: false, problem }, {}, <Linked />)
    expect(await runs()).toHaveTextContent('Token gone')
    expect(await screen.findByRole('row', { name: /^Blocked/ })).not.toHaveTextContent('Token gone')
    await press('Take ownership and turn on')
    expect(inputsOf('automation.change')).toEqual([{ id: 'r1', to: { on: true } }])
  })
})

describe('the rule editor', () => {
  it('sends only what changed, and keeps a saved schedule as it is', async () => {
    const changes = await edit({ when: { ...when, cron: '5 3 * * *', once: true } })
    expect(await accessibilityFindings()).toEqual([])
    await fill('Name', 'Daily')
    await press('Save')
    expect(changes()).toEqual([{ id: 'r1', to: { name: 'Daily' } }])
  })

  it('restores unsaved edits in a new window', async () => {
    const drafts = fakeDrafts()
    const key = { connectionId: 'c1', form: 'rule', subject: ruleWith({}).id } as const
    await edit({}, drafts.answers)
    await fill('Name', 'Renamed')
    await waitFor(() => expect(drafts.get(key)).toMatchObject({ edits: { name: 'Renamed' } }))
    cleanup()
    const changes = await edit({}, drafts.answers)
    await screen.findByText('Your draft was restored.')
    await press('Save')
    await waitFor(() => expect(changes()).toEqual([{ id: key.subject, to: { name: 'Renamed' } }]))
  })

  it('saves a corrected schedule on Enter, without waiting for it to be parsed', async () => {
    const readSchedule = ({ schedule }: { schedule: string }) =>
      schedule === 'whenever'
        ? Promise.reject(new AppError('input.invalid', 'Not understood.'))
        : { ...when, words: schedule, next: [] }
    const changes = await edit({}, { 'automation.readSchedule': readSchedule })
    await fill('Schedule', 'whenever')
    await screen.findByText(/^Not understood/)
    await fill('Schedule', 'hourly')
    await user.keyboard('{Enter}')
    await waitFor(() => expect(changes()).toMatchObject([{ to: { when: { words: 'hourly' } } }]))
  })

  it('changes the time zone, the services and the replicas, even if no preview is available', async () => {
    const unreachable = () => Promise.reject(new AppError('connection.notConnected', 'Not connected.'))
    const changes = await edit({}, { 'actions.preview': unreachable })
    await choose('Time zone', 'UTC')
    await choose('Services', 'api')
    await press('Change…')
    await fill('Replicas per service', '7')
    await press('Apply')
    await press('Save')
    const actions = ['web', 'api'].map((name) => ({ ...scale, service: name, replicas: 7 }))
    expect(changes()).toEqual([
      { id: 'r1', to: { when: { ...when, timeZone: 'UTC', catchUp: true }, actions } },
    ])
  })

  it('adds and removes actions, and keeps the draft on Escape', async () => {
    const changes = await edit()
    await press('Add action…')
    await user.keyboard('{Escape}')
    await press('Add action…')
    await choose('Action', 'Pull an image')
    await press('Next')
    await user.click(screen.getByLabelText('Remove action: Scale'))
    await user.keyboard('{Escape}')
    await press('Save')
    expect(screen.getByLabelText('Image')).toBeInvalid()
    await fill('Image', 'nginx:1.27')
    await press('Save')
    expect(changes()).toEqual([
      { id: 'r1', to: { actions: [{ kind: 'image.pull', image: 'nginx:1.27', nodes: ['*'] }] } },
    ])
  })

  it('edits a command and an image policy in their own dialogs, and keeps their other fields', async () => {
    const exec = {
      kind: 'service.exec',
      service: 'web',
      command: 'old',
      user: 'app',
      tasks: 'all',
      timeoutSeconds: 5,
    }
    const image = {
      kind: 'service.image',
      service: 'web',
      image: 'web:1.0.0',
      newest: 'patch',
      except: ['web:1.0.1'],
      withRegistryAuth: true,
    }
    const changes = await edit({ actions: [exec, image] })
    await user.click(within(screen.getByLabelText('Run a command')).getByText('Change…'))
    await fill('Command', 'new')
    await press('Apply')
    await user.click(within(screen.getByLabelText('Update image')).getByText('Change…'))
    await choose('Version', /minor/)
    await press('Apply')
    await press('Save')
    expect(changes()).toEqual([
      {
        id: 'r1',
        to: {
          actions: [
            { ...exec, command: 'new' },
            { ...image, newest: 'minor' },
          ],
        },
      },
    ])
  })

  it('shows a validation error next to its action', async () => {
    const refuse = () => Promise.reject(new AppError('input.invalid', 'Refused.', { field: 'actions.1' }))
    await edit(
      { actions: [scale, { kind: 'service.restart', service: 'api' }] },
      { 'automation.change': refuse },
    )
    await fill('Name', 'Daily')
    await press('Save')
    await within(screen.getByLabelText('Restart')).findByText(/^Refused/)
    expect(screen.getByLabelText('Name')).toHaveValue('Daily')
  })

  it('rejects an autoscaling rule that does anything besides scaling one service', async () => {
    const changes = await edit({ when: { kind: 'load', figure: 'cpu', target: 60, min: 2, max: 4 } })
    await press('Add action…')
    await choose('Action', 'Free space')
    await press('Next')
    await press('Save')
    expect(within(screen.getByLabelText('Actions', { selector: 'div' })).getByRole('alert')).toBeVisible()
    expect(changes()).toEqual([])
  })
})

describe('New rule', () => {
  const git = { url: 'https://git.example.com/shop', ref: 'main', path: 'stack.yml', commit: 'a'.repeat(40) }
  const counts = { number: 1, created: 1, updated: 0, removed: 0 }
  const revisions = [
    {
      id: 'v1',
      stack: 'shop',
      at: failedRun.beganAt,
      who: 'ana',
      via: 'browser',
      outcome: 'converged',
      detail: '',
      ...counts,
      git,
    },
  ]
  it.each([
    [
      'Run a job',
      ['Job', 'report'],
      { name: 'Run report', actions: [{ kind: 'service.restart', service: 'report' }] },
    ],
    ['Scale based on load', ['Service', 'api'], { when: { kind: 'load' }, actions: [{ service: 'api' }] }],
    [
      'Deploy a stack from Git',
      ['Stack', 'shop'],
      { when: { kind: 'commit' }, actions: [{ stack: 'shop' }] },
    ],
  ] as const)('offers "%s"', async (choice, [label, target], draft) => {
    const { inputsOf } = renderPage({}, { 'stacks.revisions': () => revisions })
    await press('New rule')
    await user.click(await screen.findByRole('menuitem', { name: `${choice}…` }))
    await choose(label, target)
    await press('Next')
    await press('Create rule')
    expect(inputsOf('automation.add')).toMatchObject([draft])
  })

  it('lets the user choose what "Free space" removes', async () => {
    const { inputsOf } = renderPage()
    await press('New rule')
    await user.click(await screen.findByRole('menuitem', { name: 'Free space…' }))
    await user.click(await screen.findByLabelText('Unused networks'))
    await choose('Nodes', 'node2')
    await press('Create rule')
    expect(inputsOf('automation.add')).toMatchObject([
      { name: 'Free space', actions: [{ nodes: ['n2'], images: 'unused', networks: false, volumes: false }] },
    ])
  })

  it('creates rules from swarm-cronjob labels', async () => {
    const rule = { name: 'Run report', when, actions: [{ kind: 'service.restart', service: 'report' }] }
    const proposals = [
      { service: 'report', label: '0 3 * * *', rule, problem: null },
      { service: 'broken', label: '', rule: null, problem: 'No schedule.' },
    ]
    const { inputsOf } = renderPage(
      {},
      { 'automation.cronjobProposals': () => ({ proposals, warning: 'Runs twice.' }) },
    )
    await press('Create rules…')
    expect(screen.getByRole('dialog')).toHaveTextContent(/Runs twice.*Asia\/Tokyo.*No schedule/)
    await press('Create 1 rule')
    expect(inputsOf('automation.add')).toMatchObject([{ ...rule, on: true }])
  })
})

describe('with an always-on host', () => {
  const hostIs = (state: string) => ({ 'alwaysOn.status': () => [{ state, name: 'node1', reason: null }] })
  function NewRule() {
    const { name, actions, when: trigger } = ruleWith()
    const control = { close: () => {}, setTitle: () => {}, setLocked: () => {} }
    return (
      <RuleEditor rule={{ name, actions, when: trigger }} cluster={useCluster()} control={stub(control)} />
    )
  }

  it('does not call a rule active while its host is away', async () => {
    renderPage({ host: 'node1' }, hostIs('unreachable'))
    expect(await screen.findByRole('row', { name: /^Unknown/ })).toHaveTextContent('node1')
  })

  it('shows an outdated host instead of the empty state', async () => {
    renderPage(
      {},
      { ...hostIs('outdated'), 'automation.watch': () => [{ rules: [], runs: [], followsLabels: false }] },
    )
    await screen.findByText(/node1 runs another version/)
    expect(screen.queryByText('No automation rules yet')).toBeNull()
  })

  it('creates a rule on this computer only after the user chooses it', async () => {
    const { inputsOf } = renderPage({}, hostIs('unreachable'), <NewRule />)
    await screen.findByText(/node1 is unreachable/)
    expect(screen.getByText('Create rule').closest('button')).toBeDisabled()
    await user.click(screen.getByLabelText('This computer'))
    await press('Create rule')
    await waitFor(() => expect(inputsOf('automation.add')).toMatchObject([{ runOn: 'local' }]))
  })

  it('says why a rule stays on this computer', async () => {
    renderPage(
      {},
      { ...hostIs('connected'), 'automation.localReason': () => 'The disk is here.' },
      <NewRule />,
    )
    await screen.findByText(/The disk is here/)
    expect(screen.getByLabelText('This computer')).toBeChecked()
  })
})

it.each([
  ['node.update', false],
  ['swarm.rotateCa', true],
] as const)('a new rule for %s proposes to catch up: %s', async (kind, checked) => {
  function NewRule() {
    const control = { close: () => {}, setTitle: () => {}, setLocked: () => {} }
    return (
      <InitialTriggerContext value="schedule">
        <RuleEditor
          rule={{ name: 'New', actions: [{ kind }] }}
          cluster={useCluster()}
          control={stub(control)}
        />
      </InitialTriggerContext>
    )
  }
  renderPage({}, {}, <NewRule />)
  const checkbox = await screen.findByLabelText(/If scheduled runs are missed/)
  expect(checkbox).toHaveProperty('checked', checked)
  await user.click(checkbox)
  expect(checkbox).toHaveProperty('checked', !checked)
})
