// Form state for the Connect nodes dialog.
import { useEffect, useRef, useState } from 'react'
import { useQueryClient } from '@tanstack/react-query'
import type { AppErrorData } from '../../../../shared/errors.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useClusterSelect } from '../../../api/cluster.ts'
import { errorData } from '../../../api/followStream.ts'
import { keys } from '../../../api/queries.ts'
import type { FieldErrors } from '../../../ui/form/validation.ts'
import type { HopForm } from '../../connections/connectionForm.ts'
import { trustKeys, useKeyComparison, type KeyComparison } from '../../connections/KeysToCompare.tsx'
import { asksUser } from '../../connections/hostKeyDetails.ts'
import { tellFailure } from '../../connections/tellFailure.ts'
import { useNodeLinks } from '../useNodeLinks.ts'
import {
  connectRow,
  firstLogin,
  isReady,
  isUnderway,
  ownLogin,
  readLogin,
  type ConnectRow,
  type LoginChoice,
} from './connectRows.ts'

/** The key in `errors` for the shared login. */
export const sharedPath = 'shared'

export interface ConnectNodes {
  /** Null while loading. */
  readonly rows: readonly ConnectRow[] | null
  /** Names of the nodes that were already connected. */
  readonly connected: readonly string[]
  readonly comparison: KeyComparison
  readonly choose: (nodeId: string, login: LoginChoice) => void
  readonly shared: HopForm
  readonly setShared: (hop: HopForm) => void
  readonly own: (row: ConnectRow) => HopForm
  readonly setOwn: (nodeId: string, hop: HopForm) => void
  /** Keyed by `sharedPath` or node id. */
  readonly errors: Readonly<Record<string, FieldErrors>>
  readonly busy: boolean
  /** The nodes that `submit` would try to connect. */
  readonly ready: readonly ConnectRow[]
  readonly submit: () => Promise<void>
}

export function useConnectNodes(connectionId: string): ConnectNodes {
  const client = useClient()
  const queryClient = useQueryClient()
  const connection = useClusterSelect((picture) => picture.connection)
  const nodes = useClusterSelect((picture) => picture.nodes)
  const { links } = useNodeLinks(connectionId)
  const [chosen, setChosen] = useState<ReadonlyMap<string, LoginChoice>>(new Map())
  const [shared, setShared] = useState<HopForm>(() => firstLogin(connection))
  const [owns, setOwns] = useState<ReadonlyMap<string, HopForm>>(new Map())
  const [refused, setRefused] = useState<ReadonlyMap<string, AppErrorData>>(new Map())
  const [errors, setErrors] = useState<Readonly<Record<string, FieldErrors>>>({})
  const [busy, setBusy] = useState(false)
  // A node stays in the list after it connects, so that the user sees the result in the same row.
  const [listed, setListed] = useState<ReadonlySet<string>>(new Set())
  const all = links === null ? [] : [...links.values()]
  const fresh = all.filter((link) => !isReady(link) && !listed.has(link.nodeId))
  if (fresh.length > 0) setListed(new Set([...listed, ...fresh.map(({ nodeId }) => nodeId)]))

  // Test untested nodes and nodes that need input, once each. Rejected logins are never retried automatically.
  const asked = useRef(new Set<string>())
  useEffect(() => {
    for (const { nodeId, state } of links?.values() ?? []) {
      const isUnanswered = state.state === 'failed' && asksUser(state.error)
      if ((state.state !== 'untested' && !isUnanswered) || asked.current.has(nodeId)) continue
      asked.current.add(nodeId)
      client.nodes.testLink({ connectionId, node: nodeId, ask: true }).catch(tellFailure)
    }
  }, [links, client, connectionId])

  const rows = all
    .filter(({ nodeId }) => listed.has(nodeId))
    .map((link) => {
      const node = nodes.find(({ id }) => id === link.nodeId)
      return connectRow(link, node, refused.get(link.nodeId), chosen.get(link.nodeId))
    })
  const comparison = useKeyComparison(
    rows.flatMap(({ key, link }) => (key === null ? [] : [{ key, of: link.hostname }])),
  )
  const trusted = new Set(comparison.trusted.map(({ key }) => key.fingerprint))
  const ready = rows.filter(
    ({ link, key }) => !isReady(link) && !isUnderway(link) && (key === null || trusted.has(key.fingerprint)),
  )
  const own = (row: ConnectRow): HopForm => owns.get(row.link.nodeId) ?? ownLogin(row, firstLogin(connection))

  /** Flags invalid fields and returns null if there are any. */
  const read = (): readonly { readonly row: ConnectRow; readonly send: () => Promise<unknown> }[] | null => {
    const wrong: Record<string, FieldErrors> = {}
    const sends = ready.flatMap((row) => {
      const node = row.link.nodeId
      if (row.login === 'connection')
        return { row, send: () => client.nodes.testLink({ connectionId, node, ask: true }) }
      const given = readLogin(row.login === 'own' ? own(row) : { ...shared, host: row.address })
      if ('login' in given)
        return { row, send: () => client.nodes.setLogin({ connectionId, node, login: given.login }) }
      wrong[row.login === 'own' ? node : sharedPath] = given.errors
      return []
    })
    setErrors(wrong)
    return Object.keys(wrong).length === 0 ? sends : null
  }
  const submit = async (): Promise<void> => {
    const sends = read()
    if (sends === null || busy) return
    setBusy(true)
    try {
      await trustKeys(client, comparison.trusted)
      const tried = await Promise.all(
        sends.map(async ({ row, send }) => {
          try {
            await send()
            return [row.link.nodeId, null] as const
          } catch (thrown) {
            return [row.link.nodeId, errorData(thrown)] as const
          }
        }),
      )
      const next = new Map(refused)
      for (const [nodeId, error] of tried) {
        if (error === null) next.delete(nodeId)
        else next.set(nodeId, error)
      }
      setRefused(next)
    } catch (error) {
      tellFailure(error)
    } finally {
      setBusy(false)
      void queryClient.invalidateQueries({ queryKey: keys.audits })
    }
  }
  return {
    rows: links === null ? null : rows,
    connected: all.filter(({ nodeId }) => !listed.has(nodeId)).map(({ hostname }) => hostname),
    comparison,
    choose: (nodeId, login) => setChosen(new Map(chosen).set(nodeId, login)),
    shared,
    setShared,
    own,
    setOwn: (nodeId, hop) => setOwns(new Map(owns).set(nodeId, hop)),
    errors,
    busy,
    ready,
    submit,
  }
}
