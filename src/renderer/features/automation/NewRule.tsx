// A new rule begins with what it does, to what; the rest is the action's own dialog.
import { Button, Select } from '@mantine/core'
import { useMemo, useState, type FormEvent } from 'react'
import { allNodes } from '../../../shared/actions/images.ts'
import { mayRepeat, offers, partsOf, type ActionInput } from '../../../shared/actions/index.ts'
import type { ClusterPicture } from '../../api/cluster.ts'
import { ActionDialog } from '../actions/useAct.tsx'
import { FirstWhen } from './useWhen.ts'
import { searched } from '../../ui/searched.ts'
import form from '../../ui/DialogForm.module.css'

export interface NewRuleProps {
  /** What there is to act on. */
  readonly picture: ClusterPicture
  /** What is chosen already, as in `Restart a service`. */
  readonly begin?: string
  readonly first?: 'schedule' | 'load'
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

type Wish = (name: string | null) => ActionInput | null

export function NewRule({ picture, begin, first = 'schedule', onTitle, onClose }: NewRuleProps) {
  const choices = useMemo(() => choicesOf(picture), [picture])
  const [label, setLabel] = useState<string | null>(begin ?? null)
  const [name, setName] = useState<string | null>(null)
  const [action, setAction] = useState<ActionInput | null>(null)
  const chosen = choices.find((each) => each.label === label)
  const wish = chosen?.wish(name) ?? null
  if (action !== null) {
    return (
      <FirstWhen value={first}>
        <ActionDialog
          connectionId={picture.connection.id}
          actions={[action]}
          onTitle={onTitle}
          onClose={onClose}
        />
      </FirstWhen>
    )
  }
  const submit = (event: FormEvent) => {
    event.preventDefault()
    setAction(wish)
  }
  return (
    <form className={form.form} onSubmit={submit}>
      <Select
        label="What it does"
        placeholder="Choose an action"
        data-autofocus
        data={choices.map((each) => each.label)}
        value={label}
        onChange={(next) => {
          setLabel(next)
          setName(null)
        }}
      />
      {chosen !== undefined && chosen.names.length > 0 && (
        <Select label={chosen.on} data={[...chosen.names]} value={name} onChange={setName} {...searched} />
      )}
      <div className={form.foot}>
        <span className={form.note}>The same choice stands in the dialog of each of these actions.</span>
        <Button variant="default" size="md" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" size="md" disabled={wish === null}>
          Next
        </Button>
      </div>
    </form>
  )
}

interface Choice {
  readonly label: string
  /** What is to be named. */
  readonly on: string
  readonly names: readonly string[]
  readonly wish: Wish
}

/** What may run by itself, of all that the palette offers. */
function choicesOf({ connection, services, nodes }: ClusterPicture): readonly Choice[] {
  const around = {
    number: null,
    managers: nodes.filter(({ manager }) => manager !== null).length,
    connectedNode: null,
  }
  const isWhole = connection.stacks === undefined
  const repeating = (wish: ActionInput | null): ActionInput | null =>
    wish !== null && mayRepeat(wish) && (isWhole || partsOf([wish]) !== null) ? wish : null
  const freeSpace: ActionInput = { kind: 'image.prune', nodes: [allNodes] }
  const all: Choice = { label: 'Free space on all nodes', on: '', names: [], wish: () => freeSpace }
  const others = offers.flatMap((offer): Choice[] => {
    if (offer.on === 'cluster') {
      const wish = repeating(offer.wish(null, around))
      return wish === null ? [] : [{ label: offer.label, on: '', names: [], wish: () => wish }]
    }
    const things =
      offer.on === 'service'
        ? services.flatMap((each) => {
            const wish = repeating(offer.wish(each, around))
            return wish === null ? [] : [[each.name, wish] as const]
          })
        : nodes.flatMap((each) => {
            const wish = repeating(offer.wish(each, around))
            return wish === null ? [] : [[each.hostname, wish] as const]
          })
    if (things.length === 0) return []
    const byName = new Map(things)
    const on = offer.on === 'service' ? 'Service' : 'Node'
    return [
      {
        label: `${offer.label} a ${offer.on}`,
        on,
        names: [...byName.keys()],
        wish: (name) => byName.get(name ?? '') ?? null,
      },
    ]
  })
  return isWhole ? [all, ...others] : others
}
