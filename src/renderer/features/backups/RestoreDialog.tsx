// Restore: which copy, and where to. A new volume first, since nothing stops for it; in place, the present data is kept beside it.
import { Button, Checkbox, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import { volumeName } from '../../../shared/actions/storage.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { BackedData, CopySummary } from '../../../shared/model/backupReading.ts'
import { useLiveCluster } from '../../api/cluster.ts'
import { formatBytes, formatExact } from '../../ui/format.ts'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { searched } from '../../ui/searched.ts'
import { StatusWord } from '../../ui/StatusWord.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { useAct } from '../actions/useAct.tsx'
import { kindWords } from './backupWords.ts'
import classes from './Backups.module.css'

export const openRestore = (connectionId: string, data: BackedData): void =>
  openDialog(
    `Restore ${data.name}`,
    (control) => <RestoreDialog connectionId={connectionId} data={data} control={control} />,
    880,
  )

interface RestoreDialogProps {
  readonly connectionId: string
  readonly data: BackedData
  readonly control: DialogControl
}

const keyOf = ({ destination, path }: CopySummary): string => `${destination} ${path}`

/** As in `23dec`. */
const dayIn = (iso: string): string =>
  new Date(iso)
    .toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })
    .replaceAll(' ', '')
    .toLowerCase()

function RestoreDialog({ connectionId, data, control }: RestoreDialogProps) {
  const { name, copies, state } = data
  const act = useAct(connectionId)
  const picture = useLiveCluster(connectionId)?.get()
  const nodes = [...(picture?.nodes ?? [])]
  // Also where the data is gone: a service whose node was lost needs it most.
  const services = data.services
    .filter((each) => picture?.services.some((one) => one.name === each))
    .join(', ')
  const first = copies.find(({ tested }) => tested?.passed === true) ?? copies[0]
  const [chosen, setChosen] = useState(first === undefined ? '' : keyOf(first))
  const copy = copies.find((each) => keyOf(each) === chosen) ?? first
  const [isInPlace, setInPlace] = useState(false)
  const [typed, setTyped] = useState<string | null>(null)
  const volume = typed ?? `${name}-${copy === undefined ? 'restored' : dayIn(copy.createdAt)}`
  const ready = nodes.filter((each) => each.state === 'ready').map(({ hostname }) => hostname)
  const usual = ready.find((hostname) => hostname === (data.node ?? copy?.node)) ?? ready[0] ?? ''
  const [chosenNode, setNode] = useState<string | null>(null)
  const node = chosenNode ?? usual
  const [move, setMove] = useState(false)
  const parsed = volumeName.safeParse(volume)
  const action = useMemo<ActionInput>(
    () => ({
      kind: 'backup.restore',
      destination: copy?.destination ?? '',
      copy: copy?.path ?? '',
      name,
      into: isInPlace ? { kind: 'inPlace' } : { kind: 'newVolume', volume, node, move },
    }),
    [copy?.destination, copy?.path, name, isInPlace, volume, node, move],
  )
  const [settled] = useDebouncedValue(action, 250)
  const actions = useMemo<readonly [ActionInput]>(() => [settled], [settled])
  if (copy === undefined) return null
  const isUsed = services !== ''
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={isInPlace ? `Stop ${services} and restore` : 'Restore into new volume'}
      provisional={`Restore ${name}`}
      asked={isInPlace || (parsed.success && node !== '')}
      settling={settled !== action}
    >
      <div className={classes.halves}>
        <fieldset className={classes.half}>
          <legend>
            Backup from <span className={classes.faint}>{copies.length} kept</span>
          </legend>
          <div className={classes.copies} tabIndex={-1}>
            {copies.map((each) => (
              <label key={keyOf(each)} className={classes.copy} data-chosen={each === copy || undefined}>
                <input
                  type="radio"
                  name="copy"
                  checked={each === copy}
                  onChange={() => setChosen(keyOf(each))}
                  data-autofocus={each === first || undefined}
                />
                <span className={classes.when}>{formatExact(each.createdAt)}</span>
                {each.tested !== undefined && (
                  <span title={each.tested.detail}>
                    <StatusWord status={each.tested.passed ? 'ok' : 'bad'}>
                      {each.tested.passed ? 'tested' : 'test failed'}{' '}
                      <RelativeTime at={each.tested.at} suffix="ago" />
                    </StatusWord>
                  </span>
                )}
                <span>{formatBytes(each.bytes)}</span>
              </label>
            ))}
          </div>
          <span className={classes.faint}>
            {kindWords(data)}, kept in {copy.destination}. The backup itself stays as it is.
          </span>
          {copy.tested === undefined && (
            <span className={classes.beside}>
              <StatusWord status="warn">This copy has never been restored</StatusWord>
              <Button
                size="xs"
                variant="default"
                onClick={() => {
                  control.close()
                  act({ kind: 'backup.test', destination: copy.destination, copy: copy.path, name })
                }}
              >
                Test it first…
              </Button>
            </span>
          )}
        </fieldset>
        <fieldset className={classes.half}>
          <legend>Restore into</legend>
          <label className={classes.into} data-chosen={!isInPlace || undefined}>
            <input type="radio" name="into" checked={!isInPlace} onChange={() => setInPlace(false)} />
            <div>
              <b>A new volume</b>
              <small>The current data is not touched. Services can move to the new volume.</small>
            </div>
          </label>
          {!isInPlace && (
            <>
              <div className={classes.pair}>
                <TextInput
                  label="Name"
                  value={volume}
                  onChange={(event) => setTyped(event.currentTarget.value)}
                  error={parsed.success ? undefined : parsed.error.issues[0]?.message}
                  spellCheck={false}
                  autoComplete="off"
                />
                <Select
                  label="Node"
                  data={[...new Set(ready)]}
                  value={node}
                  onChange={setNode}
                  allowDeselect={false}
                  {...searched}
                />
              </div>
              {isUsed && (
                <Checkbox
                  label={`Then move ${services} to it`}
                  checked={move}
                  onChange={(event) => setMove(event.currentTarget.checked)}
                />
              )}
            </>
          )}
          <label className={classes.into} data-chosen={isInPlace || undefined}>
            <input
              type="radio"
              name="into"
              checked={isInPlace}
              disabled={!isUsed || state === 'unreached'}
              onChange={() => setInPlace(true)}
            />
            <div>
              <b>In place</b>
              <small>
                {state === 'unreached'
                  ? `${data.node} cannot be reached.`
                  : isUsed
                    ? `Replaces the current data of ${services}. The old data is kept in another volume.`
                    : 'No service of this cluster uses this data now.'}
              </small>
            </div>
          </label>
        </fieldset>
      </div>
    </ActionForm>
  )
}
