import type { ActionOf } from '#shared/actions/index.ts'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { removeService as removeDockerService } from '#core/docker/api/services.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import {
  liveTasks,
  formatTaskLocation,
  formatPublishedPorts,
  type ServiceContext,
  previewServiceAction,
} from './servicePreviewContext.ts'
import { summarizeSpec } from './specSummary.ts'
import { type PreviewBody, defineAction } from '#core/actions/defineAction.ts'

export type RemoveAction = ActionOf<'service.remove'>

/** Does not wait for the tasks to stop. Throws AppError `engine.notFound` if the service does not exist. */
export async function removeService(
  engine: Engine,
  action: RemoveAction,
  signal: AbortSignal,
  beforeRemove?: (spec: RawSpec) => Promise<void>,
): Promise<AcceptedAction> {
  const service = await readService(engine, action.service, signal)
  const { Name: name } = service.Spec
  await beforeRemove?.(service.Spec)
  await removeDockerService(engine, service.ID, signal, { about: `service ${name}` })
  return {
    target: { kind: 'service', id: service.ID, name },
    follow: { kind: 'tasksGone', serviceId: service.ID },
    warnings: [],
    undo: null,
    action: { ...action, service: name },
  }
}

export function removePreview(context: ServiceContext): PreviewBody {
  const { service, tasks, nodes, raw } = context
  const live = liveTasks(tasks)
  const database = readDatabaseRecord(service.labels)
  const ports = formatPublishedPorts(service.ports)
  const volumes = [...new Set(summarizeSpec(raw.Spec).volumes)]
  const locations = formatList(
    live.map((task) => formatTaskLocation(task, nodes)),
    6,
  )
  return {
    title: `Remove ${service.name}?`,
    intro: `The service and its settings will be permanently removed${live.length === 0 ? '' : `, and ${pluralize(live.length, 'task')} will stop`}.`,
    consequences: [
      live.length === 0
        ? consequence('idle', 'No tasks are running.')
        : consequence('hold', `Current tasks: ${locations}.`),
      ...(ports.length === 0
        ? []
        : [consequence('warn', `${ports.length === 1 ? 'Port' : 'Ports'} ${formatList(ports)} will close.`)]),
      consequence(
        'hold',
        'The service’s previous configuration will also be removed.',
        'You cannot roll back afterward.',
      ),
      ...(database === null
        ? []
        : [
            consequence(
              'warn',
              `This service is ${database.app}’s database.`,
              'Use “Remove…” on the Database tab, so that you can add it back with its data.',
            ),
          ]),
      ...(service.stack === null
        ? []
        : [
            consequence(
              'warn',
              `The service belongs to the stack ${service.stack}.`,
              'Remove it from the stack file too, or the next deploy will recreate it.',
            ),
          ]),
      volumes.length === 0
        ? consequence('ok', 'Networks, secrets and configs will be kept.')
        : consequence(
            'ok',
            `The ${volumes.length === 1 ? 'volume' : 'volumes'} ${formatList(volumes)} will be kept, including the data.`,
            'Networks, secrets and configs will also be kept.',
          ),
    ],
    confirm: `Remove ${service.name}`,
    destructive: true,
    typedName: service.name,
    note: 'Cannot be undone.',
  }
}

export const remove = defineAction<'service.remove'>({
  propose: async ({ service }, { engine, signal }) => ({
    removedIds: [(await readService(engine, service, signal)).ID],
  }),
  preview: (action, context) => previewServiceAction(action, context, removePreview),
  run: async (action, context) => {
    const { engine, tools, signal } = context
    return removeService(engine, action, signal, (spec) => tools.stackFile.reportRemoval(context, spec))
  },
})
