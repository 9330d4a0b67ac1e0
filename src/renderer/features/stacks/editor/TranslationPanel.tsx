// Shows the decisions in the translation of a Compose project. The mechanical changes are folded.
import { Button, Select, Switch, TextInput } from '@mantine/core'
import { Link } from 'react-router'
import { BUILD_NODE_CHOICE, REGISTRY_CHOICE } from '#shared/compose/projectRecord.ts'
import { findBeforeService } from '#shared/compose/beforeCommands.ts'
import type { Adaptation, AdaptChoices } from '#shared/model/swarm/stack.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import { Details } from '#ui/dialog/Details.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { formatPlural } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Translation } from '../../stackDrafts/stackDraft.ts'
import classes from './Editor.module.css'

interface TranslationPanelProps {
  readonly translation: Translation
  readonly isComparing: boolean
  readonly onChoices: (choices: AdaptChoices) => void
  readonly onCompare: () => void
  readonly onRevert: () => void
}

const isRefusedService = ({ effect, ways }: Adaptation): boolean => effect === 'refused' && ways.length > 0

export function TranslationPanel(props: TranslationPanelProps) {
  const { choices } = props.translation
  const adaptations = props.translation.adaptations.filter(({ id }) => !findBeforeService(id))
  const decisions = [
    ...adaptations.filter(isRefusedService),
    ...adaptations.filter(({ effect }) => effect === 'asked'),
  ]
  const builds = adaptations.filter(({ id }) => id === BUILD_NODE_CHOICE || id === REGISTRY_CHOICE)
  const warnings = adaptations.filter((each) => each.effect === 'refused' && !isRefusedService(each))
  const changes = adaptations.filter((each) => ![...decisions, ...builds, ...warnings].includes(each))
  const renderList = (label: string, items: readonly Adaptation[]) =>
    items.length > 0 && (
      <ul aria-label={label}>
        {items.map((each) => (
          <AdaptationItem
            key={each.id}
            adaptation={each}
            choice={choices[each.id]}
            onChoose={(patch) =>
              props.onChoices({ ...choices, [each.id]: { ...choices[each.id], ...patch } })
            }
          />
        ))}
      </ul>
    )
  return (
    <aside className={classes.adapt} aria-label="Changes for Swarm">
      <header>
        <h2>Changes for Swarm</h2>
        <span>
          {decisions.length === 0 ? 'nothing to decide' : formatPlural(decisions.length, 'decision')}
        </span>
      </header>
      <div className={classes.adaptList}>
        {renderList('Decisions', decisions)}
        {renderList('Unsupported settings', warnings)}
        {changes.length > 0 && (
          <Details label="Automatic changes">{renderList('Automatic changes', changes)}</Details>
        )}
        {builds.length > 0 && (
          <Details label="Build node and registry" forceOpen={builds.some(({ text }) => text)}>
            {renderList('Build node and registry', builds)}
          </Details>
        )}
      </div>
      <footer>
        <Button variant="default" onClick={props.onCompare}>
          {props.isComparing ? 'Hide changes' : 'View changes'}
        </Button>
        <Button variant="subtle" onClick={props.onRevert}>
          Use files as written
        </Button>
      </footer>
    </aside>
  )
}

interface AdaptationItemProps {
  readonly adaptation: Adaptation
  /** Shown at once, while the files are still being translated. */
  readonly choice: AdaptChoices[string] | undefined
  readonly onChoose: (patch: AdaptChoices[string]) => void
}

function AdaptationItem({ adaptation, choice, onChoose }: AdaptationItemProps) {
  const { reason, hint, switchable, ways, effect, service } = adaptation
  const { on, way, text } = { ...adaptation, ...choice }
  const title = adaptation.id.startsWith(`services.${service}.`)
    ? `${service}: ${adaptation.title}`
    : adaptation.title
  const isBlocking = way === 'refuse'
  return (
    <li data-id={adaptation.id}>
      <div className={classes.adaptTitle}>
        {effect === 'refused' && way !== 'omit' && (
          <StatusGlyph
            status={isBlocking ? 'bad' : 'warn'}
            size={14}
            label={isBlocking ? 'Error' : 'Warning'}
          />
        )}
        {switchable && ways.length < 2 && effect !== 'refused' ? (
          <Switch
            label={title}
            checked={on}
            onChange={(event) => onChoose({ on: event.currentTarget.checked })}
          />
        ) : (
          title
        )}
      </div>
      <p className={classes.quiet}>
        {reason} {hint}
      </p>
      {ways.length > 1 && (
        <Select
          aria-label={`Method: ${title}`}
          data={ways.map(({ id, label }) => ({ value: id, label }))}
          value={way ?? null}
          onChange={(value) => {
            if (value !== null) onChoose({ way: value })
          }}
        />
      )}
      {adaptation.text !== null && (
        <TextInput
          aria-label={`Value: ${title}`}
          value={text ?? ''}
          onChange={(event) => onChoose({ text: event.currentTarget.value })}
          {...plainText}
        />
      )}
      {(way === 'nfs' || way === 'cifs') && <TestShareLink typed={text ?? ''} />}
    </li>
  )
}

/** Links to the New volume page, where the user can test the network share. The stack's draft is preserved. */
function TestShareLink({ typed }: { readonly typed: string }) {
  const page = address.newVolume(useConnectionId())
  if (useStacksBlock() !== null) return null
  return (
    <p className={classes.quiet}>
      <Link to={`${page}?share=${encodeURIComponent(typed)}`}>Test the share on the nodes</Link> before a
      service relies on it. You can then save the share and select it here.
    </p>
  )
}
