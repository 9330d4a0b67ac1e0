// The network, placement and resource sections of the service form.
import { Autocomplete, MultiSelect } from '@mantine/core'
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { AddButton } from '#ui/AddButton.tsx'
import { FieldList, FieldRow } from './FieldRow.tsx'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import type { PeakUsage } from './usePeakUsage.ts'
import { RemoveButton } from './RemoveButton.tsx'
import { SettingRows } from './SettingRows.tsx'
import classes from './ServiceForm.module.css'

export interface NetworksSectionProps extends SectionProps {
  readonly networks: readonly Network[]
}

export function NetworksSection({ form, networks }: NetworksSectionProps) {
  const { networks: attached } = form.values
  const names = networks.filter((each) => each.scope === 'swarm' && !each.ingress).map((each) => each.name)
  return (
    <FormSection
      title="Networks"
      fields={['networks']}
      summary={attached.length === 0 ? 'none' : <code>{attached.join(', ')}</code>}
    >
      <FieldRow
        label="Attached to"
        path="networks"
        note={
          names.length === 0
            ? 'There are no overlay networks to attach to yet. Create one to connect services across nodes.'
            : undefined
        }
      >
        {(id) => (
          <MultiSelect
            id={id}
            className={classes.wide}
            classNames={{ input: classes.pills ?? '', inputField: classes.typed ?? '' }}
            placeholder={attached.length === 0 ? 'none' : ''}
            data={[...new Set([...names, ...attached])].sort()}
            searchable
            clearable
            {...form.getInputProps('networks')}
          />
        )}
      </FieldRow>
    </FormSection>
  )
}

export interface PlacementSectionProps extends SectionProps {
  readonly nodes: readonly SwarmNode[]
}

export function PlacementSection({ form, nodes }: PlacementSectionProps) {
  const { constraints, spreadOver, maxPerNode, mode } = form.values
  const rules = [
    ...constraints,
    ...spreadOver.map((each) => `spread over ${each}`),
    ...(Number(maxPerNode) > 0 ? [`at most ${maxPerNode} per node`] : []),
  ]
  return (
    <FormSection
      title="Placement"
      fields={['constraints', 'spreadOver', 'maxPerNode']}
      summary={rules.length === 0 ? 'on any node' : rules.join(', ')}
    >
      <PlacementRuleList
        form={form}
        field="constraints"
        noun="constraint"
        example="node.labels.disk==ssd"
        data={suggestConstraints(nodes)}
      />
      <PlacementRuleList
        form={form}
        field="spreadOver"
        noun="spread preference"
        example="node.labels.zone"
        data={listNodeLabelKeys(nodes)}
      />
      {mode === 'replicated' && <SettingRows form={form} section="placement" />}
    </FormSection>
  )
}

interface PlacementRuleListProps extends SectionProps {
  readonly field: 'constraints' | 'spreadOver'
  readonly noun: string
  readonly example: string
  readonly data: readonly string[]
}

function PlacementRuleList({ form, field, noun, example, data }: PlacementRuleListProps) {
  const name = `${noun.charAt(0).toUpperCase()}${noun.slice(1)}`
  return (
    <FieldList label={`${name}s`} path={field}>
      {form.values[field].map((_, index) => (
        <div key={index} className={classes.item}>
          <Autocomplete
            className={classes.wide}
            aria-label={`${name} ${index + 1}`}
            placeholder={example}
            data={[...data]}
            classNames={{ input: classes.mono ?? '' }}
            {...form.getInputProps(`${field}.${index}`)}
          />
          <RemoveButton
            noun={noun}
            position={index + 1}
            labeled={false}
            onClick={() => form.removeListItem(field, index)}
          />
        </div>
      ))}
      <AddButton onAdd={() => form.insertListItem(field, '')}>Add {noun}</AddButton>
    </FieldList>
  )
}

export interface ResourcesSectionProps extends SectionProps {
  /** Recent peak memory and CPU usage per task. */
  readonly peaks?: PeakUsage
}

export function ResourcesSection({ form, peaks = {} }: ResourcesSectionProps) {
  const { limits, reservations } = form.values
  const limitLabels = [
    ...(limits.memoryBytes === '' ? [] : [`${limits.memoryBytes} of memory`]),
    ...(limits.nanoCpus === '' ? [] : [`${limits.nanoCpus} ${limits.nanoCpus === '1' ? 'core' : 'cores'}`]),
  ]
  const reserved = [
    reservations.memoryBytes,
    reservations.nanoCpus === '' ? '' : `${reservations.nanoCpus} cores`,
  ].filter(Boolean)
  return (
    <FormSection
      title="Resources"
      fields={['limits', 'reservations']}
      summary={`${limitLabels.length === 0 ? 'no limit' : `at most ${limitLabels.join(', ')}`}${reserved.length === 0 ? '' : `; ${reserved.join(', ')} reserved`}`}
    >
      <SettingRows
        form={form}
        section="resources"
        notes={{ 'limits.memoryBytes': peaks.memory, 'limits.nanoCpus': peaks.cpu }}
      />
    </FormSection>
  )
}

function suggestConstraints(nodes: readonly SwarmNode[]): string[] {
  const suggestions = new Set(['node.role==manager', 'node.role==worker'])
  for (const node of nodes) {
    suggestions.add(`node.hostname==${node.hostname}`)
    for (const [key, value] of Object.entries(node.labels)) suggestions.add(`node.labels.${key}==${value}`)
  }
  return [...suggestions].sort().slice(0, 200)
}

const listNodeLabelKeys = (nodes: readonly SwarmNode[]): string[] =>
  [...new Set(nodes.flatMap(({ labels }) => Object.keys(labels).map((key) => `node.labels.${key}`)))].sort()
