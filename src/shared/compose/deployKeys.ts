// The schema for a service's `deploy` section.
import {
  type ComposeKey,
  duration,
  key,
  list,
  listOrMap,
  map,
  number,
  oneOf,
  text,
  suggested,
  integer,
} from './schemaShapes.ts'

const updateKeys = (verb: string, extraAction: string): readonly ComposeKey[] => [
  key('parallelism', integer, `How many tasks are ${verb} at a time; 0 means all at once.`),
  key('delay', duration, `How long to wait after each batch of tasks is ${verb}.`),
  key(
    'failure_action',
    suggested('pause', 'continue', ...(extraAction === '' ? [] : [extraAction])),
    'The action to take if a task fails during the rollout.',
  ),
  key('monitor', duration, 'How long each task is watched for failure after it has started.'),
  key(
    'max_failure_ratio',
    number,
    'The fraction of tasks that are allowed to fail during the rollout, from 0 to 1.',
  ),
  key('order', oneOf('start-first', 'stop-first'), 'Whether the new task starts before the old one stops.', {
    since: 4,
  }),
]

const cpus = key('cpus', text, 'The number of CPU cores, in quotes, such as "0.5".')
const memory = key('memory', text, 'The amount of memory, such as 512M or 2G.')

const genericResources = list(
  map([
    key(
      'discrete_resource_spec',
      map([
        key('kind', text, 'The resource name that the node advertises, such as gpu.'),
        key('value', number, 'How many units of this resource each task needs.'),
      ]),
      'A resource that is counted in whole units.',
    ),
  ]),
)

const resources = map([
  key(
    'limits',
    map([
      cpus,
      memory,
      key('pids', integer, 'The maximum number of processes per task, or 0 for no limit.', { since: 9 }),
    ]),
    'The maximum resources that a task can use.',
  ),
  key(
    'reservations',
    map([
      cpus,
      memory,
      key('generic_resources', genericResources, 'Custom resources that nodes advertise, such as GPUs.', {
        since: 5,
      }),
    ]),
    'The resources that a node must have available to run a task.',
  ),
])

const placement = map([
  key('constraints', list(text), 'Conditions that a node must meet, such as node.role == manager.'),
  key(
    'preferences',
    list(
      map([
        key('spread', text, 'Spreads tasks evenly across the values of a label, such as node.labels.zone.'),
      ]),
    ),
    'How tasks are spread over the nodes.',
    { since: 3 },
  ),
  key('max_replicas_per_node', integer, 'The maximum number of tasks per node, or 0 for no limit.', {
    since: 8,
  }),
])

const restartPolicy = map([
  key('condition', suggested('none', 'on-failure', 'any'), 'When to restart a task that has exited.'),
  key('delay', duration, 'How long to wait before restarting a task.'),
  key('max_attempts', integer, 'The maximum number of restart attempts.'),
  key('window', duration, 'How long a task must run for a restart to count as successful.'),
])

export const deployKeys: readonly ComposeKey[] = [
  key(
    'mode',
    suggested('replicated', 'global', 'replicated-job', 'global-job'),
    'Whether the service runs a set number of tasks, one task per node, or a job that runs to completion.',
  ),
  key(
    'endpoint_mode',
    suggested('vip', 'dnsrr'),
    'Whether the service name resolves to one virtual IP or to the IP of each task.',
    { since: 2 },
  ),
  key('replicas', integer, 'The number of tasks to run.'),
  key('labels', listOrMap, 'Labels of the service itself, not of its containers.'),
  key('update_config', map(updateKeys('updated', 'rollback')), 'How updates are rolled out to the tasks.'),
  key('rollback_config', map(updateKeys('rolled back', '')), 'How rollbacks are applied to the tasks.', {
    since: 7,
  }),
  key('resources', resources, 'Resource limits and reservations for each task.'),
  key('restart_policy', restartPolicy, 'Whether and how tasks are restarted when they exit.'),
  key('placement', placement, 'Which nodes tasks may run on, and how they are spread.'),
]
