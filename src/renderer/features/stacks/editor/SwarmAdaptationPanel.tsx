// Lists the changes needed to run single-host Compose files on Swarm.
// Each change shows its reason and its options, and the user can turn it off.
import { Button, Select, Switch, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'react-router'
import type {
  Adaptation,
  AdaptChoices,
  ComposeLocation,
  StackSource,
} from '../../../../shared/model/swarm/stack.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { address } from '../../../api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '../../../api/clusterHooks.ts'
import { errorData } from '../../../api/keepStreamOpen.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '../../../ui/page/LoadingRows.tsx'
import { StatusLabel } from '../../../ui/status/StatusLabel.tsx'
import { openDialog } from '../../../ui/dialog/openDialog.tsx'
import type { Status } from '../../../ui/status/status.ts'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { BuildDialog, useBuildNodes } from '../BuildDialog.tsx'
import { sourceKey } from '../sourceCacheKey.ts'
import classes from './Editor.module.css'
import { byPosition } from './problemOrder.ts'
import { useStacksBlock } from '../../../api/useStackScope.ts'
import type { RunningProject } from '../../../../shared/model/swarm/runningProject.ts'

export interface SwarmAdaptationPanelProps {
  readonly stack: string
  readonly source: StackSource
  readonly project?: RunningProject | undefined
  readonly onApply: (source: StackSource) => void
  readonly onShow: (place: ComposeLocation) => void
  readonly onClose: () => void
}

const effectStatuses: Readonly<
  Record<Adaptation['effect'], { readonly status: Status; readonly word: string }>
> = {
  changed: { status: 'ok', word: 'Changed' },
  dropped: { status: 'warn', word: 'Dropped' },
  refused: { status: 'bad', word: 'Unsupported' },
  asked: { status: 'hold', word: 'Choose' },
}

export function SwarmAdaptationPanel(props: SwarmAdaptationPanelProps) {
  const { stack, source, project, onApply, onShow, onClose } = props
  const client = useClient()
  const connectionId = useConnectionId()
  const [choices, setChoices] = useState<AdaptChoices>({})
  const [debouncedChoices] = useDebouncedValue(choices, 250)
  const query = useQuery({
    queryKey: ['adapt', sourceKey(source), stack, debouncedChoices],
    queryFn: ({ signal }) =>
      client.stacks.adapt({ connectionId, source, stack, project, choices: debouncedChoices }, { signal }),
    gcTime: 0,
    staleTime: Infinity,
    retry: false,
    placeholderData: keepPreviousData,
  })
  const choose = (id: string, patch: AdaptChoices[string]) =>
    setChoices({ ...choices, [id]: { ...choices[id], ...patch } })
  const adaptations = (query.data?.adaptations ?? []).toSorted(byPosition(source))
  const enabledCount = adaptations.filter((each) => each.on).length
  return (
    <aside className={classes.adapt} aria-label="Adapt to the swarm">
      <header>
        <h2>Adapt to the swarm</h2>
        <span>{query.data === undefined ? '' : adaptations.length}</span>
        <Button variant="subtle" size="xs" onClick={onClose}>
          Close
        </Button>
      </header>
      <div className={classes.adaptList}>
        {query.error !== null && (
          <ErrorNotice error={errorData(query.error)} onRetry={() => void query.refetch()} />
        )}
        {query.isPending && <LoadingRows label="Checking the files for Swarm compatibility" />}
        {query.data !== undefined && adaptations.length === 0 && (
          <p className={classes.quiet}>Nothing to adapt. These files are compatible with Swarm.</p>
        )}
        <ul>
          {adaptations.map((each) => (
            <li key={each.id} data-effect={each.effect}>
              <AdaptationItem
                adaptation={each}
                text={choices[each.id]?.text ?? each.text}
                onChoose={(patch) => choose(each.id, patch)}
                onShow={onShow}
              />
            </li>
          ))}
        </ul>
      </div>
      <footer>
        <Button
          size="md"
          disabled={
            query.data === undefined || query.isFetching || debouncedChoices !== choices || enabledCount === 0
          }
          onClick={() => {
            if (query.data !== undefined) onApply(query.data.source)
          }}
        >
          {enabledCount === 1 ? 'Apply 1 change' : `Apply ${enabledCount} changes`}
        </Button>
      </footer>
    </aside>
  )
}

interface AdaptationItemProps {
  readonly adaptation: Adaptation
  readonly text: string | null
  readonly onChoose: (patch: AdaptChoices[string]) => void
  readonly onShow: (place: ComposeLocation) => void
}

function AdaptationItem({ adaptation, text, onChoose, onShow }: AdaptationItemProps) {
  const { title, reason, hint, on, switchable, ways, way, place, effect, service } = adaptation
  const { status, word } = effectStatuses[effect]
  return (
    <>
      <div className={classes.adaptHead}>
        <StatusLabel status={status}>{word}</StatusLabel>
        {place !== null && (
          <Button
            variant="subtle"
            size="xs"
            aria-label={`Show ${place.file}, line ${place.line}`}
            onClick={() => onShow(place)}
          >
            line {place.line}
          </Button>
        )}
      </div>
      {switchable ? (
        <Switch
          label={service === null ? title : `${service}: ${title}`}
          checked={on}
          onChange={(event) => onChoose({ on: event.currentTarget.checked })}
        />
      ) : (
        <p className={classes.adaptTitle}>{service === null ? title : `${service}: ${title}`}</p>
      )}
      <p className={classes.quiet}>
        {reason} {hint}
      </p>
      {ways.length > 1 && (
        <Select
          aria-label={`Method: ${title}`}
          data={ways.map(({ id, label }) => ({ value: id, label }))}
          value={way}
          onChange={(value) => {
            if (value !== null) onChoose({ way: value })
          }}
        />
      )}
      {text !== null && (
        <TextInput
          aria-label={`Value: ${title}`}
          value={text}
          onChange={(event) => onChoose({ text: event.currentTarget.value })}
          autoComplete="off"
          spellCheck={false}
        />
      )}
      {(way === 'nfs' || way === 'cifs') && <TestShareLink typed={text ?? ''} />}
      {adaptation.build !== undefined && (
        <BuildButton
          adaptation={adaptation}
          image={text ?? ''}
          onImage={(image) => onChoose({ text: image })}
        />
      )}
    </>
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

// A button that builds a service's image on a node and pushes it to a registry. The service must have a `build`
// section.

interface BuildButtonProps {
  readonly adaptation: Adaptation
  /** The image name currently in the input. */
  readonly image: string
  /** Called if the user changes the image name in the build dialog. */
  readonly onImage: (image: string) => void
}

function BuildButton({ adaptation, image: typed, onImage }: BuildButtonProps) {
  const connectionId = useClusterSelect((state) => state.connection.id)
  const blocked = useDisabledReason('cluster')
  const nodes = useBuildNodes()
  const { build } = adaptation
  if (build === undefined) return null
  // Prefer a name that the user typed. The default is `build.image`, in which variables are already resolved.
  const image = typed === adaptation.text ? build.image : typed
  const open = () =>
    openDialog(
      `Build ${image}`,
      (control) => (
        <BuildDialog
          connectionId={connectionId}
          control={control}
          image={image}
          build={build}
          nodes={nodes}
          onAccepted={(_, builtImage) => {
            if (builtImage !== image) onImage(builtImage)
          }}
        />
      ),
      640,
    )
  return (
    <DisabledReason reason={blocked}>
      <Button
        size="xs"
        variant="default"
        style={{ alignSelf: 'flex-start' }}
        aria-label={`Build ${image}…`}
        onClick={open}
      >
        Build image…
      </Button>
    </DisabledReason>
  )
}
