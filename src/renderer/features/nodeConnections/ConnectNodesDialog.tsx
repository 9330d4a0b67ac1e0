// Collects host keys and credentials for all unconnected nodes and tests them together.
import { Button, Modal, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { FormEvent } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { Fixes } from '#ui/notice/Fixes.tsx'
import { appInfoQuery } from '#api/queries.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { SshHostFields } from '../connections/SshHostFields.tsx'
import { HostKeyPrompt } from '../connections/HostKeyPrompt.tsx'
import { describeSecretStorage } from '../connections/secretStorageNote.ts'
import { NodeAuthPrompt } from './NodeAuthPrompt.tsx'
import { isReady, type ConnectRow, type CredentialsChoice } from './connectDialogRows.ts'
import { SHARED_FORM_KEY, useConnectNodes, type ConnectNodes } from './useConnectNodes.ts'
import dialog from '../connections/Dialog.module.css'
import classes from './ConnectNodes.module.css'

const loginOptions: readonly { readonly value: CredentialsChoice; readonly label: string }[] = [
  { value: 'connection', label: 'Cluster login' },
  { value: 'shared', label: 'Shared login' },
  { value: 'own', label: 'Separate login' },
]

export interface ConnectNodesDialogProps {
  readonly connectionId: string
  readonly onClose: () => void
}

export function ConnectNodesDialog({ connectionId, onClose }: ConnectNodesDialogProps) {
  const nodes = useConnectNodes(connectionId)
  const app = useQuery(appInfoQuery(useClient()))
  const { rows, shared, setShared, errors, busy, ready, submit } = nodes
  const unconnected = (rows ?? []).filter(({ link }) => !isReady(link))
  const sharedLoginRows = unconnected.filter(({ login }) => login === 'shared')
  const needsCredentials = unconnected.some(({ login }) => login !== 'connection')
  const keys = unconnected.flatMap((row) =>
    row.key === null ? [] : { key: row.key, label: row.link.hostname, row },
  )
  const isDone = rows !== null && unconnected.length === 0
  return (
    <Modal
      opened
      onClose={onClose}
      title="Connect nodes"
      size={820}
      withCloseButton={false}
      // This dialog can open on top of another dialog.
      zIndex={250}
    >
      <form
        onSubmit={(event: FormEvent) => {
          event.preventDefault()
          void submit(ready)
        }}
        className={dialog.form}
        noValidate
      >
        <p className={dialog.intro} role="status">
          {formatHeadline(nodes, unconnected.length)}
        </p>
        {rows === null && <LoadingRows label="Loading connections" rows={3} />}
        {rows !== null && rows.length > 0 && (
          <ul className={classes.nodes} aria-label="Nodes">
            {rows.map((row) => (
              <NodeRow key={row.link.nodeId} connectionId={connectionId} row={row} nodes={nodes} />
            ))}
          </ul>
        )}
        {sharedLoginRows.length > 0 && (
          <fieldset className={classes.part}>
            <legend>Login for {formatList(sharedLoginRows.map(({ link }) => link.hostname))}</legend>
            <SshHostFields
              hop={shared}
              onChange={setShared}
              errors={errors[SHARED_FORM_KEY] ?? {}}
              path="target"
              withHost={false}
            />
          </fieldset>
        )}
        <HostKeyPrompt keys={keys} onTrusted={(trusted) => submit(trusted.map(({ row }) => row))} />
        <div className={`${dialog.foot} ${classes.foot}`}>
          <span className={dialog.note}>
            {needsCredentials ? describeSecretStorage(app.data?.secrets ?? null) : ''}
          </span>
          <Button variant={isDone ? 'filled' : 'default'} size="md" onClick={onClose}>
            Close
          </Button>
          {unconnected.length > keys.length && (
            <Button
              variant={keys.length > 0 ? 'default' : 'filled'}
              type="submit"
              size="md"
              loading={busy}
              disabled={ready.length === 0}
            >
              {ready.length === 0 ? 'Connect' : `Connect ${formatPlural(ready.length, 'node')}`}
            </Button>
          )}
        </div>
      </form>
    </Modal>
  )
}

function formatHeadline({ rows, connected }: ConnectNodes, missing: number): string {
  if (rows === null) return 'Checking the connections to all nodes.'
  const total = rows.length + connected.length
  if (missing === 0) return `${total} of ${formatPlural(total, 'node')} connected.`
  return `${missing} of ${formatPlural(total, 'node')} not connected. Metrics, terminals, images and volumes need a direct connection to each node.`
}

interface NodeRowProps {
  readonly connectionId: string
  readonly row: ConnectRow
  readonly nodes: ConnectNodes
}

function NodeRow({ connectionId, row, nodes }: NodeRowProps) {
  const { link, address, status, detail, login } = row
  const { nodeId, hostname } = link
  const isUnconnected = !isReady(link)
  return (
    <li className={classes.node}>
      <div className={classes.name}>
        <b>{hostname}</b>
        <span>{isUnconnected ? address : link.address}</span>
      </div>
      <div className={classes.state} role="status">
        <StatusLabel status={status.status}>
          {status.word === 'Ready' ? 'Connected' : status.word}
        </StatusLabel>
        {detail !== null && <p>{detail}</p>}
      </div>
      {isUnconnected && (
        <Select
          aria-label={`Login for ${hostname}`}
          data={[...loginOptions]}
          value={login}
          allowDeselect={false}
          onChange={(value) => {
            const choice = loginOptions.find((each) => each.value === value)?.value
            if (choice !== undefined) nodes.choose(nodeId, choice)
          }}
          comboboxProps={{ withinPortal: true }}
        />
      )}
      {link.state.state === 'failed' && link.state.error.fixes !== undefined && (
        <div className={classes.fields}>
          <Fixes fixes={link.state.error.fixes} />
        </div>
      )}
      {link.state.state === 'asking' && (
        <div className={classes.fields}>
          <NodeAuthPrompt connectionId={connectionId} link={link} />
        </div>
      )}
      {isUnconnected && login === 'own' && (
        <div className={classes.fields}>
          <SshHostFields
            hop={nodes.getNodeLogin(row)}
            onChange={(hop) => nodes.setNodeLogin(nodeId, hop)}
            errors={nodes.errors[nodeId] ?? {}}
            path="target"
          />
        </div>
      )}
    </li>
  )
}
