// The detail page for a secret or config.
import { Button } from '@mantine/core'
import { useMemo } from 'react'
import { Link, useParams } from 'react-router'
import { type SwarmObject, pathInContainer, type ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster, useOperations } from '#api/clusterHooks.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailBody, DetailPage } from '#ui/page/DetailPage.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { formatBytes } from '#ui/format.ts'
import { NotFound } from '#ui/page/NotFound.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import type { Labels } from '../labels/labelPairs.ts'
import { OperationSteps } from '../operations/OperationSteps.tsx'
import { ConfigContent } from './ConfigContent.tsx'
import classes from './Secrets.module.css'
import { addressOf } from './secretAndConfigColumns.tsx'
import {
  isUsed,
  getRotateDisabledReason,
  servicesOf,
  type ObjectRow,
  formatFileMode,
  objectRows,
  formatVersion,
} from './secretAndConfigRows.ts'
import { openRotate } from './openDialogs.tsx'
import { useSecretsAndConfigs } from './useSecretsAndConfigs.ts'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { useSecretOrConfigActions } from './useSecretOrConfigActions.ts'
import { LabelEditor } from '../labels/LabelEditor.tsx'

export const SecretPage = () => <ObjectPage kind="secret" />
export const ConfigPage = () => <ObjectPage kind="config" />

function ObjectPage({ kind }: { readonly kind: ObjectKind }) {
  const { name = '' } = useParams()
  const { connection } = useCluster()
  const { objects, error } = useSecretsAndConfigs(connection.id)
  const row = useMemo(
    () => objectRows(objects ?? []).find(({ object }) => object.kind === kind && object.name === name),
    [objects, kind, name],
  )
  if (row !== undefined) return <ObjectDetail key={row.object.id} connectionId={connection.id} row={row} />
  if (objects === null) {
    return <DetailPage loading={`Loading ${name}`} error={error} errorTitle={`${name} could not be read.`} />
  }
  return (
    <NotFound
      kind={kind}
      reference={name}
      list={{ to: address.secrets(connection.id), name: 'secrets and configs' }}
    >
      It may have been removed or replaced by a rotation, or the URL may be wrong.
    </NotFound>
  )
}

function ObjectDetail({ connectionId, row }: { readonly connectionId: string; readonly row: ObjectRow }) {
  const { object, versions } = row
  const actions = useSecretOrConfigActions(row)
  const used = isUsed(object)
  const versionLabel = formatVersion(row)
  return (
    <DetailPage
      head={
        <DetailHeader
          crumb={{ label: 'Secrets & configs', to: address.secrets(connectionId) }}
          title={object.name}
          pill={<Pill status={used ? 'ok' : 'idle'}>{used ? 'In use' : 'Unused'}</Pill>}
          note={[object.kind, versionLabel].filter(Boolean).join(', ')}
          actions={<HeaderActions name={object.name} actions={actions} />}
        />
      }
    >
      <SummaryBar
        facts={[
          { label: 'Services', value: servicesOf(object).length },
          ...(object.bytes === null ? [] : [{ label: 'Size', value: formatBytes(object.bytes) }]),
          {
            label: 'Stack',
            value:
              object.stack === null ? (
                'none'
              ) : (
                <Link to={address.stack(connectionId, object.stack)}>{object.stack}</Link>
              ),
          },
          {
            label: 'Stored by',
            value: object.driver ?? (object.kind === 'secret' ? 'the swarm, encrypted' : 'the swarm'),
          },
          { label: 'Templates', value: object.templating ?? 'none' },
          { label: 'Created', value: <RelativeTime at={object.createdAt} suffix="ago" /> },
        ]}
      />
      <DetailBody>
        <UsedBy connectionId={connectionId} row={row} />
        {versions.length > 1 && <ObjectVersions connectionId={connectionId} row={row} />}
        {object.kind === 'config' && <ConfigContent connectionId={connectionId} config={object} />}
        <ObjectLabels object={object} />
        <CommandLine commands={shellLine(['docker', object.kind, 'inspect', object.name])} />
      </DetailBody>
    </DetailPage>
  )
}

interface SectionProps {
  readonly connectionId: string
  readonly row: ObjectRow
}

function UsedBy({ connectionId, row: { object } }: SectionProps) {
  return (
    <Panel title="Used by" count={object.users.length} flush>
      <SimpleTable
        label={`Services that use ${object.name}`}
        rows={object.users}
        rowId={(user) => `${user.serviceId} ${user.target}`}
        overflow="break"
        empty={`No service uses this ${object.kind}. Add it to a service with “docker service update --${object.kind}-add ${object.name}”, or reference it in a stack file.`}
        columns={[
          {
            label: 'Service',
            render: (user) => (
              <Link to={address.service(connectionId, user.service)} className="quiet">
                {user.service}
              </Link>
            ),
          },
          { label: 'Container path', mono: true, render: (user) => pathInContainer(object.kind, user) },
          {
            label: 'Owner',
            mono: true,
            render: (user) => (user.mode === null ? '' : `${user.uid || 0}:${user.gid || 0}`),
          },
          { label: 'Mode', mono: true, render: (user) => formatFileMode(user.mode) },
        ]}
      />
    </Panel>
  )
}

// Labels are the only editable part of a secret or config.

function ObjectLabels({ object }: { readonly object: SwarmObject }) {
  const act = useActionDialog()
  const save = (labels: Labels, from: Labels) => {
    act(
      object.kind === 'secret'
        ? { kind: 'secret.labels', secret: object.name, labels, from }
        : { kind: 'config.labels', config: object.name, labels, from },
    )
  }
  return (
    <Panel title="Labels" count={Object.keys(object.labels).length}>
      <LabelEditor current={object.labels} onSave={save} />
    </Panel>
  )
}

// Lists the versions of a secret or config. The user can move all services to a single version, for example to
// finish an interrupted rotation.

export interface ObjectVersionsProps {
  readonly connectionId: string
  readonly row: ObjectRow
}

export function ObjectVersions({ connectionId, row: { object, versions } }: ObjectVersionsProps) {
  const blocked = useDisabledReason()
  const used = versions.filter(isUsed)
  const rotation = useOperations().find(
    ({ connectionId: cluster, state, action, target }) =>
      cluster === connectionId &&
      state === 'running' &&
      action.kind === `${object.kind}.rotate` &&
      versions.some(({ id }) => id === target.id),
  )
  return (
    <Panel title="Versions" count={versions.length} flush>
      {rotation !== undefined && (
        <div className={classes.split}>
          <p>Services are switching to {rotation.target.name}.</p>
          <OperationSteps operation={rotation} />
        </div>
      )}
      {rotation === undefined && used.length > 1 && (
        <p className={classes.split}>
          <StatusLabel status="warn">Services use {used.length} different versions.</StatusLabel> A rotation
          was interrupted, or someone changed a service. If the services should match, switch them all to one
          version.
        </p>
      )}
      <SimpleTable
        label={`Versions of ${object.base}`}
        rows={versions}
        rowId={(each) => each.id}
        overflow="break"
        columns={[
          {
            label: 'Name',
            render: (each) =>
              each.id === object.id ? (
                <b>{each.name}</b>
              ) : (
                <Link to={addressOf(connectionId, each)}>{each.name}</Link>
              ),
          },
          { label: 'Used by', render: (each) => servicesOf(each).join(', ') || 'no service' },
          { label: 'Created', render: (each) => <RelativeTime at={each.createdAt} suffix="ago" /> },
          {
            align: 'right',
            render: (each) =>
              rotation === undefined &&
              used.some((other) => other !== each) && (
                <DisabledReason reason={blocked ?? getRotateDisabledReason(each)}>
                  <Button
                    size="xs"
                    variant="default"
                    aria-label={`Switch every service to ${each.name}…`}
                    onClick={() => openRotate(connectionId, each, versions, each)}
                  >
                    Use this version…
                  </Button>
                </DisabledReason>
              ),
          },
        ]}
      />
    </Panel>
  )
}
