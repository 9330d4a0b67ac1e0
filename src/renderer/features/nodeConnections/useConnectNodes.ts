// Form state for the Connect nodes dialog.
import { useEffect, useRef, useState } from 'react'
import { useQueryClient } from '@tanstack/react-query'
import type { AppErrorData } from '#shared/errors.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import type { HopForm } from '../connections/connectionForm.ts'
import { needsUserInput } from '../connections/sshErrorDetails.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useNodeConnections } from './useNodeConnections.ts'
import {
  toConnectRow,
  getDefaultCredentials,
  isReady,
  isInProgress,
  getInitialCredentials,
  parseCredentials,
  type ConnectRow,
  type CredentialsChoice,
} from './connectDialogRows.ts'

/** Validation errors are stored by node ID. The form for shared credentials has no node, so it uses this key. */
export const SHARED_FORM_KEY = 'shared'

export interface ConnectNodes {
  /** Null while loading. */
  readonly rows: readonly ConnectRow[] | null
  /** Names of the nodes that were already connected. */
  readonly connected: readonly string[]
  readonly choose: (nodeId: string, login: CredentialsChoice) => void
  readonly shared: HopForm
  readonly setShared: (hop: HopForm) => void
  readonly getNodeLogin: (row: ConnectRow) => HopForm
  readonly setNodeLogin: (nodeId: string, hop: HopForm) => void
  /** Validation errors by node ID. Errors in the shared credentials are under `SHARED_FORM_KEY`. */
  readonly errors: Readonly<Record<string, FieldErrors>>
  readonly busy: boolean
  /** The unconnected nodes that do not wait for a host key to be trusted. */
  readonly ready: readonly ConnectRow[]
  readonly submit: (rows: readonly ConnectRow[]) => Promise<void>
}

export function useConnectNodes(connectionId: string): ConnectNodes {
  const client = useClient()
  const queryClient = useQueryClient()
  const connection = useClusterSelect((state) => state.connection)
  const nodes = useClusterSelect((state) => state.nodes)
  const { links } = useNodeConnections(connectionId)
  const [credentialsChoices, setCredentialsChoices] = useState<ReadonlyMap<string, CredentialsChoice>>(
    new Map(),
  )
  const [shared, setShared] = useState<HopForm>(() => getDefaultCredentials(connection))
  const [credentialsByNode, setCredentialsByNode] = useState<ReadonlyMap<string, HopForm>>(new Map())
  const [loginErrors, setLoginErrors] = useState<ReadonlyMap<string, AppErrorData>>(new Map())
  const [errors, setErrors] = useState<Readonly<Record<string, FieldErrors>>>({})
  const [busy, setBusy] = useState(false)
  // A node stays in the list after it connects, so that the user sees the result in the same row.
  const [listedNodeIds, setListedNodeIds] = useState<ReadonlySet<string>>(new Set())
  const all = links === null ? [] : [...links.values()]
  const unlisted = all.filter((link) => !isReady(link) && !listedNodeIds.has(link.nodeId))
  if (unlisted.length > 0)
    setListedNodeIds(new Set([...listedNodeIds, ...unlisted.map(({ nodeId }) => nodeId)]))

  // Automatically test each connection once if it is untested or needs input, such as a one-time code.
  // Rejected credentials are not retried.
  const testedIds = useRef(new Set<string>())
  useEffect(() => {
    for (const { nodeId, state } of links?.values() ?? []) {
      const isUnanswered = state.state === 'failed' && needsUserInput(state.error)
      if ((state.state !== 'untested' && !isUnanswered) || testedIds.current.has(nodeId)) continue
      testedIds.current.add(nodeId)
      client.nodes.testLink({ connectionId, node: nodeId, ask: true }).catch(notifyError)
    }
  }, [links, client, connectionId])

  const rows = all
    .filter(({ nodeId }) => listedNodeIds.has(nodeId))
    .map((link) => {
      const node = nodes.find(({ id }) => id === link.nodeId)
      return toConnectRow(link, node, loginErrors.get(link.nodeId), credentialsChoices.get(link.nodeId))
    })
  const ready = rows.filter(({ link, key }) => !isReady(link) && !isInProgress(link) && key === null)
  const getNodeCredentials = (row: ConnectRow): HopForm =>
    credentialsByNode.get(row.link.nodeId) ?? getInitialCredentials(row, getDefaultCredentials(connection))

  /** Builds the request for each node. If any field is invalid, shows the errors and returns null. */
  const prepareRequests = (
    selected: readonly ConnectRow[],
  ): readonly { readonly row: ConnectRow; readonly send: () => Promise<unknown> }[] | null => {
    const fieldErrors: Record<string, FieldErrors> = {}
    const requests = selected.flatMap((row) => {
      const node = row.link.nodeId
      if (row.login === 'connection')
        return { row, send: () => client.nodes.testLink({ connectionId, node, ask: true }) }
      const parsed = parseCredentials(
        row.login === 'own' ? getNodeCredentials(row) : { ...shared, host: row.address },
      )
      if ('login' in parsed)
        return { row, send: () => client.nodes.setLogin({ connectionId, node, login: parsed.login }) }
      fieldErrors[row.login === 'own' ? node : SHARED_FORM_KEY] = parsed.errors
      return []
    })
    setErrors(fieldErrors)
    return Object.keys(fieldErrors).length === 0 ? requests : null
  }
  const submit = async (selected: readonly ConnectRow[]): Promise<void> => {
    const requests = prepareRequests(selected)
    if (requests === null || busy) return
    setBusy(true)
    try {
      const results = await Promise.all(
        requests.map(async ({ row, send }) => {
          try {
            await send()
            return [row.link.nodeId, null] as const
          } catch (thrown) {
            return [row.link.nodeId, errorData(thrown)] as const
          }
        }),
      )
      const next = new Map(loginErrors)
      for (const [nodeId, error] of results) {
        if (error === null) next.delete(nodeId)
        else next.set(nodeId, error)
      }
      setLoginErrors(next)
    } catch (error) {
      notifyError(error)
    } finally {
      setBusy(false)
      void queryClient.invalidateQueries({ queryKey: keys.audits })
    }
  }
  return {
    rows: links === null ? null : rows,
    connected: all.filter(({ nodeId }) => !listedNodeIds.has(nodeId)).map(({ hostname }) => hostname),
    choose: (nodeId, login) => setCredentialsChoices(new Map(credentialsChoices).set(nodeId, login)),
    shared,
    setShared,
    getNodeLogin: getNodeCredentials,
    setNodeLogin: (nodeId, hop) => setCredentialsByNode(new Map(credentialsByNode).set(nodeId, hop)),
    errors,
    busy,
    ready,
    submit,
  }
}
