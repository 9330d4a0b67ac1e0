// The form fields for one step of an automation rule. If the step's action has its own dialog, only a
// summary of its settings is shown here.
import { Button, Checkbox, Input, MultiSelect, Select, TextInput } from '@mantine/core'
import { allNodes } from '#shared/actions/images.ts'
import { getActionLabels, type Action } from '#shared/actions/index.ts'
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import { PruneOptionsFields } from '../images/PruneOptionsFields.tsx'
import { isScalable, nodeOptions, stacksOf } from './ruleActionOptions.ts'
import {
  allowsManyTargets,
  normalizeNodes,
  targetOfAction,
  withSettings,
  withTargets,
  type RuleStep,
} from './ruleSteps.ts'
import classes from './Automation.module.css'

const TITLES: Partial<Record<Action['kind'], string>> = {
  'service.scale': 'Scale',
  'service.image': 'Update image',
  'service.restart': 'Restart',
  'service.exec': 'Run a command',
  'stack.deployNewest': 'Deploy from Git',
  'backup.create': 'Back up',
  'backup.test': 'Test a backup',
  'image.prune': 'Free space',
  'image.pull': 'Pull an image',
  'node.drain': 'Drain',
  'node.update': 'Update nodes',
  'node.availability': 'Set availability',
  'cluster.rebalance': 'Rebalance',
}

const IMAGE_POLICIES = {
  build: 'To the newest build of the current tag',
  patch: 'To the newest patch version',
  minor: 'To the newest minor version',
} as const

export function titleOf({ template, actions }: RuleStep, { services }: ClusterSnapshot): string {
  const runsJob = (action: Action): boolean =>
    services.some((service) => service.name === targetOfAction(action) && runsToCompletion(service))
  if (template.kind === 'service.restart' && actions.length > 0 && actions.every(runsJob)) return 'Run a job'
  return (
    TITLES[template.kind] ??
    getActionLabels(template)
      .title.replace(/^Rotating/, 'Rotate')
      .replace(/^Testing/, 'Test')
  )
}

/**
 * Returns a one-line summary, such as "To 3 replicas", for an action that has its own dialog. Otherwise null.
 */
export function summaryOf(action: Action): string | null {
  if (action.kind === 'service.scale') return `To ${formatPlural(action.replicas, 'replica')}`
  if (action.kind === 'service.image')
    return action.newest === undefined ? `To ${action.image}` : IMAGE_POLICIES[action.newest]
  if (action.kind === 'service.exec') return [action.command].flat().join(' ')
  if (action.kind === 'node.update')
    return action.nodes === undefined ? 'All nodes' : formatPlural(action.nodes.length, 'node')
  if (action.kind !== 'backup.create') return null
  const retentionLabel = formatPlural(action.keep?.copies ?? 7, 'backup')
  return `${getActionLabels(action).target.name} to ${action.destination}, keeping ${retentionLabel}`.replace(
    /^all/,
    'All',
  )
}

interface StepFieldsProps {
  readonly step: RuleStep
  readonly cluster: ClusterSnapshot
  readonly errors: FieldErrors
  /** True for an autoscaling rule, which has a single service and no fixed replica count. */
  readonly isByLoad: boolean
  readonly onChange: (step: RuleStep) => void
  readonly onOpenDialog: () => void
}

export function StepFields(props: StepFieldsProps) {
  const { step, isByLoad, onOpenDialog } = props
  const summary = isByLoad && step.template.kind === 'service.scale' ? null : summaryOf(step.template)
  return (
    <>
      {targetOfAction(step.template) !== null && <TargetField {...props} />}
      <InlineSettings {...props} />
      {summary !== null && (
        <div className={classes.summary} data-kind={step.template.kind}>
          <span title={summary}>{summary}</span>
          <Button
            size="xs"
            variant="default"
            disabled={step.actions.length === 0}
            onClick={onOpenDialog}
            data-settings={step.key}
          >
            Change…
          </Button>
        </div>
      )}
    </>
  )
}

interface Option {
  readonly value: string
  readonly label: string
}

/**
 * Adds any selected value that is missing from `options`, so that the Select component can display it. For
 * example, a saved rule may refer to a deleted service, or to a node by its hostname instead of its ID.
 */
function withSelected(options: readonly Option[], selected: readonly string[]): Option[] {
  const optionValues = new Set(options.map(({ value }) => value))
  const unlistedValues = selected.filter((value) => !optionValues.has(value))
  return [
    ...unlistedValues.map((value) => ({ value, label: value })),
    ...options.filter(({ label }) => !unlistedValues.includes(label)),
  ]
}

const serviceOptions = (services: ClusterSnapshot['services']): Option[] =>
  services.map(({ name }) => ({ value: name, label: name }))

function TargetField({ step, cluster, errors, isByLoad, onChange }: StepFieldsProps) {
  const { template } = step
  const isService = 'service' in template
  const selected = step.actions.flatMap((action) => targetOfAction(action) ?? [])
  const options = isService
    ? serviceOptions(cluster.services.filter((each) => template.kind !== 'service.scale' || isScalable(each)))
    : nodeOptions(cluster)
  const exists = (target: string): boolean =>
    isService
      ? cluster.services.some(({ id, name }) => target === id || target === name)
      : cluster.nodes.some(({ id, hostname }) => target === id || target === hostname)
  const missing = cluster.synced ? selected.filter((target) => !exists(target)) : []
  const noun = isService ? 'Service' : 'Node'
  const common = {
    data: withSelected(options, selected),
    error: errors['target'] ?? (missing.length > 0 && `Not found in this cluster: ${formatList(missing)}.`),
    ...searchableSelectProps,
  }
  const change = (targets: readonly string[]) => onChange(withTargets(step, targets, cluster.services))
  return allowsManyTargets(template) && !(isByLoad && selected.length <= 1) ? (
    <MultiSelect label={`${noun}s`} value={selected} onChange={change} hidePickedOptions {...common} />
  ) : (
    <Select
      label={noun}
      value={selected[0] ?? null}
      allowDeselect={false}
      onChange={(target) => change(target === null ? [] : [target])}
      {...common}
    />
  )
}

function InlineSettings({ step, cluster, errors, onChange }: StepFieldsProps) {
  const { template: action } = step
  const set = (change: Readonly<Record<string, unknown>>) => onChange(withSettings(step, change))
  const renderTextField = (field: string, label: string, value: string, description?: string) => (
    <TextInput
      label={label}
      description={description}
      value={value}
      onChange={(event) => set({ [field]: event.currentTarget.value })}
      error={errors[field]}
      autoComplete="off"
      spellCheck={false}
    />
  )
  const renderSelect = (field: string, label: string, value: string, data: readonly string[]) => (
    <Select
      label={label}
      data={[...new Set([...data, value])]}
      value={value}
      allowDeselect={false}
      onChange={(next) => set({ [field]: next })}
      error={errors[field]}
    />
  )
  const renderNodeSelect = (selected: string[]) => (
    <MultiSelect
      label="Nodes"
      data={withSelected([{ value: allNodes, label: 'All nodes' }, ...nodeOptions(cluster)], selected)}
      value={selected}
      onChange={(next) => set({ nodes: normalizeNodes(next) })}
      error={errors['nodes']}
      hidePickedOptions
      {...searchableSelectProps}
    />
  )
  if (action.kind === 'image.prune')
    return (
      <>
        {renderNodeSelect(action.nodes)}
        <PruneOptionsFields value={action} isRule onChange={set} />
        {errors['kinds'] !== undefined && <Input.Error role="alert">{errors['kinds']}</Input.Error>}
      </>
    )
  if (action.kind === 'image.pull')
    return (
      <>
        {renderTextField('image', 'Image', action.image)}
        {renderNodeSelect(action.nodes)}
      </>
    )
  if (action.kind === 'cluster.rebalance')
    return (
      <MultiSelect
        label="Services"
        data={withSelected(serviceOptions(cluster.services.filter(isScalable)), action.services)}
        value={action.services}
        onChange={(services) => set({ services })}
        error={errors['services']}
        hidePickedOptions
        {...searchableSelectProps}
      />
    )
  if (action.kind === 'node.drain')
    return (
      <Checkbox
        label="Before draining, start a second task for services that run only on this node"
        checked={action.scaleUpFirst}
        onChange={(event) => set({ scaleUpFirst: event.currentTarget.checked })}
      />
    )
  if (action.kind === 'backup.test')
    return (
      <>
        {renderTextField('name', 'Volume or database', action.name)}
        {renderTextField('destination', 'Destination', action.destination)}
        {renderTextField(
          'copy',
          'Backup',
          action.copy,
          'Enter “newest” for the most recent backup, or the path of a backup manifest.',
        )}
      </>
    )
  if (action.kind === 'node.availability')
    return renderSelect('availability', 'Availability', action.availability, ['active', 'pause', 'drain'])
  if (action.kind === 'stack.deployNewest')
    return renderSelect('stack', 'Stack', action.stack, stacksOf(cluster))
  if (action.kind === 'swarm.rotateToken')
    return renderSelect('role', 'Token', action.role, ['worker', 'manager'])
  return action.kind === 'cluster.testOverlay' ? renderTextField('image', 'Image', action.image) : null
}
