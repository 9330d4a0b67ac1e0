// Lists all REST routes. The first matching route wins.
// `call` maps a route to an RPC method, and `act` maps a route to an action. A route needs code in
// `handlers/` only if its request or response must be converted.
import { z } from 'zod'
import { siteSettings } from '#shared/model/apps/site.ts'
import { heartbeatInput } from '#shared/state/alwaysOn.ts'
import { rebuildScope } from '#shared/actions/clusterRebuild.ts'
import { destinationDraft } from '#shared/model/data/backupDestination.ts'
import { act, call } from './routeMappings.ts'
import { serveOpenApi } from './openApi.ts'
import { LONG_WAIT_SECONDS } from './runActionAndWait.ts'
import { route, type Route } from './route.ts'
import * as actions from './handlers/actions.ts'
import * as alerts from './handlers/alerts.ts'
import * as apps from './handlers/apps.ts'
import * as automation from './handlers/automation.ts'
import * as backups from './handlers/backups.ts'
import * as cluster from './handlers/cluster.ts'
import * as connections from './handlers/connections.ts'
import * as images from './handlers/images.ts'
import * as machines from './handlers/machines.ts'
import * as metrics from './handlers/metrics.ts'
import * as nodes from './handlers/nodes.ts'
import * as objects from './handlers/secretsAndConfigs.ts'
import * as people from './handlers/people.ts'
import * as services from './handlers/services.ts'
import * as stacks from './handlers/stacks.ts'
import * as volumes from './handlers/volumes.ts'

const longWaitOptions = { waitSeconds: LONG_WAIT_SECONDS }
const appActionOptions = { ...longWaitOptions, precondition: apps.findApp }

// oxfmt-ignore
export const routes: readonly Route[] = [
  route('GET', '/api/openapi.json', 'Get the OpenAPI document', serveOpenApi(() => routes)),
  route('POST', '/api/actions', 'Run or preview any action', actions.run),
  route('GET', '/api/operations/:operationId', 'Get an operation', call('actions', 'get')),

  route('GET', '/api/people', 'List people and their roles', call('people', 'list')),
  route('POST', '/api/people', 'Add a person and return their token', people.add),
  route('DELETE', '/api/people/:person', 'Revoke a token', call('people', 'revoke')),

  route('GET', '/api/alerts', 'List alerts', alerts.list),
  route('GET', '/api/alerts/history', 'Search the alerts of the last 400 days', call('alerts', 'history')),
  route('GET', '/api/alerts/rules', 'List alert rules', call('alerts', 'rules', { pick: 'rules' })),

  route('GET', '/api/automation', 'List automation rules', call('automation', 'watch', { pick: 'rules' })),
  route('POST', '/api/automation', 'Add a rule', automation.add),
  route('GET', '/api/automation/runs', 'List the runs of all rules', call('automation', 'runs', { pick: 'runs' })),
  route('GET', '/api/automation/:id', 'Get a rule', call('automation', 'get')),
  route('PATCH', '/api/automation/:id', 'Update a rule', automation.update),
  route('DELETE', '/api/automation/:id', 'Remove a rule and its run history', call('automation', 'remove')),
  route('GET', '/api/automation/:id/runs', 'List the runs of a rule', automation.listRuns),
  route('POST', '/api/automation/:id/run', 'Run a rule now', automation.start),

  route('GET', '/api/heartbeat', 'Get the heartbeat status', call('heartbeat', 'get')),
  route('PUT', '/api/heartbeat', 'Set the heartbeat URL', call('heartbeat', 'set', { body: heartbeatInput })),
  route('DELETE', '/api/heartbeat', 'Remove the heartbeat', call('heartbeat', 'remove')),
  route('POST', '/api/heartbeat/test', 'Send a heartbeat now', call('heartbeat', 'test')),

  route('GET', '/api/connections', 'List connections', call('connections', 'list')),
  route('POST', '/api/connections', 'Add a connection', connections.add),
  route('GET', '/api/connections/:id', 'Get a connection', call('connections', 'get')),
  route('PATCH', '/api/connections/:id', 'Update a connection', connections.update),
  route('DELETE', '/api/connections/:id', 'Remove a connection', call('connections', 'remove', { cancelable: true })),
  route('POST', '/api/connections/:id/test', 'Test a connection', call('connections', 'test', { cancelable: true })),

  route('GET', '/api/swarm/info', 'Get cluster and engine details', call('cluster', 'info')),
  route('GET', '/api/swarm/health', 'Get the cluster health', call('cluster', 'health')),
  route('GET', '/api/swarm/sites', 'List the results of the site checks', call('sites', 'list')),
  route('GET', '/api/swarm/sites/uptime', 'List the daily uptime of the sites', call('sites', 'uptime')),
  route('GET', '/api/swarm/sites/:site/outages', 'List the outages of a site', call('sites', 'outages')),
  route('GET', '/api/swarm/site-checks', 'Get the site check settings', call('sites', 'settings')),
  route('PUT', '/api/swarm/site-checks', 'Turn site checks on or off', call('sites', 'configure', { body: siteSettings })),
  route('GET', '/api/swarm/single-points', 'List single points of failure', call('cluster', 'singlePoints')),
  route('GET', '/api/swarm/exposure', 'Get the exposure review', call('exposure', 'review')),
  route('POST', '/api/swarm/exposure/check', 'Run the exposure review on all nodes', call('exposure', 'check')),
  route('POST', '/api/swarm/exposure/:finding/dismiss', 'Dismiss a finding', call('exposure', 'dismiss')),
  route('POST', '/api/swarm/exposure/:finding/restore', 'Restore a dismissed finding', call('exposure', 'restore')),
  route('POST', '/api/swarm/ssh-key', 'Install an SSH key on nodes', act('cluster.installSshKey')),
  route('GET', '/api/swarm/statistics', 'Get node, service and task counts', call('cluster', 'statistics')),
  route('GET', '/api/swarm/metrics', 'Get current node and service metrics', metrics.current),
  route('GET', '/api/swarm/events', 'List cluster events', cluster.listEvents),
  route('POST', '/api/swarm/init', 'Create a swarm', cluster.init),
  route('POST', '/api/swarm/machines', 'Add servers over SSH', machines.add),
  route('POST', '/api/swarm/join', 'Join a swarm', cluster.join),
  route('POST', '/api/swarm/leave', 'Leave the swarm', act('swarm.leave')),
  route('POST', '/api/swarm/unlock', 'Unlock a manager', act('swarm.unlock')),
  route('GET', '/api/swarm/join-token/:role', 'Get a join token', cluster.getJoinToken),
  route('POST', '/api/swarm/join-token/:role/rotate', 'Rotate a join token', cluster.rotateJoinToken),

  route('GET', '/api/swarm/nodes', 'List nodes', call('nodes', 'list')),
  route('GET', '/api/swarm/nodes/:node', 'Get a node', call('nodes', 'get')),
  route('DELETE', '/api/swarm/nodes/:node', 'Drain and remove a node', nodes.remove),
  route('GET', '/api/swarm/nodes/:node/failure', 'Predict the effect of a node failure', call('nodes', 'failure')),
  route('GET', '/api/swarm/nodes/:node/metrics', 'Get the metrics history of a node', metrics.history('node')),
  route('PUT', '/api/swarm/nodes/:node/availability', 'Set the availability of a node', act('node.availability')),
  route('PUT', '/api/swarm/nodes/:node/labels', 'Set the labels of a node', act('node.labels')),
  route('PUT', '/api/swarm/nodes/:node/role', 'Promote or demote a node', act('node.role')),
  route('GET', '/api/swarm/nodes/:node/updates', 'Get the pending updates of a node', call('nodeUpdates', 'get')),
  route('GET', '/api/swarm/node-updates', 'List the pending updates of all nodes', call('nodeUpdates', 'list')),
  route('POST', '/api/swarm/node-updates/check', 'Refresh the package lists of all nodes', call('nodeUpdates', 'check')),
  route('POST', '/api/swarm/node-updates', 'Update nodes one at a time', act('node.update')),
  route('GET', '/api/swarm/network-test', 'Get the results of the latest network test', nodes.networkTest('network')),
  route('POST', '/api/swarm/network-test', 'Test the network between nodes', nodes.networkTest('testNetwork')),
  route('POST', '/api/swarm/firewall', 'Allow only nodes to reach the swarm ports', act('cluster.restrictPorts')),
  route('DELETE', '/api/swarm/firewall', 'Remove the swarm port restriction', act('cluster.unrestrictPorts')),

  route('GET', '/api/swarm/services', 'List services', call('services', 'list')),
  route('POST', '/api/swarm/services', 'Create a service', services.create),
  route('GET', '/api/swarm/services/:service', 'Get a service', call('services', 'get')),
  route('PATCH', '/api/swarm/services/:service', 'Update a service', act('service.edit')),
  route('DELETE', '/api/swarm/services/:service', 'Remove a service', act('service.remove')),
  route('POST', '/api/swarm/services/:service/scale', 'Scale a service', act('service.scale')),
  route('POST', '/api/swarm/services/:service/move', 'Move a service with its data', act('service.move')),
  route('PUT', '/api/swarm/services/:service/image', 'Update the image of a service', act('service.image')),
  route('POST', '/api/swarm/services/:service/rollback', 'Roll back a service', act('service.rollback')),
  route('POST', '/api/swarm/services/:service/restart', 'Restart a service', act('service.restart')),
  route('GET', '/api/swarm/services/:service/tasks', 'List the tasks of a service', call('services', 'tasks')),
  route('GET', '/api/swarm/services/:service/logs', 'Stream the logs of a service as text', services.logs),
  route('GET', '/api/swarm/services/:service/metrics', 'Get the metrics history of a service', metrics.history('service')),

  route('GET', '/api/swarm/stacks', 'List stacks', call('stacks', 'list')),
  route('GET', '/api/swarm/stacks/:stack', 'Get a stack', call('stacks', 'get')),
  route('GET', '/api/swarm/stacks/:stack/revisions', 'List a stack’s revisions', call('stacks', 'revisions')),
  route('POST', '/api/swarm/stacks/:stack/adopt', 'Save a stack’s generated file as its first revision',
    act('stack.adopt', { ignoreBody: true })),
  route('POST', '/api/swarm/stacks/:stack/duplicate', 'Copy a stack with its backed-up data', act('stack.duplicate', longWaitOptions)),
  route('DELETE', '/api/swarm/stacks/:stack', 'Remove a stack', act('stack.remove', longWaitOptions)),
  route('POST', '/api/swarm/deploy-stack', 'Deploy a stack file', stacks.deploy),

  route('GET', '/api/swarm/secrets', 'List secrets', call('secrets', 'list')),
  route('POST', '/api/swarm/secrets', 'Create a secret', objects.create('secret')),
  route('GET', '/api/swarm/secrets/:secret', 'Get a secret without its value', call('secrets', 'get')),
  route('DELETE', '/api/swarm/secrets/:secret', 'Remove a secret', objects.remove('secret')),
  route('PUT', '/api/swarm/secrets/:secret/labels', 'Set the labels of a secret', act('secret.labels')),
  route('POST', '/api/swarm/secrets/:secret/rotate', 'Rotate a secret', objects.rotate('secret')),

  route('GET', '/api/swarm/configs', 'List configs', call('configs', 'list')),
  route('POST', '/api/swarm/configs', 'Create a config', objects.create('config')),
  route('GET', '/api/swarm/configs/:config', 'Get a config and its content', objects.getConfig),
  route('DELETE', '/api/swarm/configs/:config', 'Remove a config', objects.remove('config')),
  route('PUT', '/api/swarm/configs/:config/labels', 'Set the labels of a config', act('config.labels')),
  route('POST', '/api/swarm/configs/:config/rotate', 'Rotate a config', objects.rotate('config')),

  route('GET', '/api/swarm/networks', 'List networks', call('cluster', 'networks')),
  route('POST', '/api/swarm/networks', 'Create a network', act('network.create', { status: 201 })),
  route('GET', '/api/swarm/networks/:network', 'Get a network', call('networks', 'get')),
  route('DELETE', '/api/swarm/networks/:network', 'Remove a network', act('network.remove', { ignoreBody: true })),

  route('GET', '/api/swarm/volumes', 'List the volumes on all reachable nodes', volumes.list),
  route('POST', '/api/swarm/volumes', 'Create a volume', volumes.create),
  route('POST', '/api/swarm/volumes/test-nfs', 'Test an NFS export', volumes.testNfs),
  route('POST', '/api/swarm/volumes/relocate', 'Change the location of NFS or CIFS volumes', act('volume.relocate', longWaitOptions)),
  route('DELETE', '/api/swarm/volumes/:volume', 'Remove a volume', volumes.remove),

  route('GET', '/api/swarm/images', 'List the images on all reachable nodes', images.list),
  route('POST', '/api/swarm/images/prune', 'Remove unused images', images.prune),

  route('GET', '/api/backups', 'List volumes and databases with their backups', backups.list),
  route('POST', '/api/backups/accept-size', 'Accept an unusually small backup',
    call('backups', 'acceptSize', { body: z.object({ dataId: z.string() }) })),
  route('GET', '/api/backups/files', 'List a folder in an incremental backup', backups.files),
  route('GET', '/api/backups/download', 'Download a file from an incremental backup', backups.download),
  route('GET', '/api/backups/definitions', 'List the saved cluster definitions', call('backups', 'definitions')),
  route('GET', '/api/backups/destinations', 'List backup destinations', call('backups', 'destinations')),
  route('POST', '/api/backups/destinations', 'Add a backup destination',
    call('backups', 'saveDestination', { body: destinationDraft, fixed: { isNew: true }, status: 201 })),
  route('PUT', '/api/backups/destinations/:name', 'Update a backup destination',
    call('backups', 'saveDestination', { body: destinationDraft.omit({ name: true }), fixed: { isNew: false } })),
  route('DELETE', '/api/backups/destinations/:name', 'Remove a backup destination', call('backups', 'removeDestination')),
  route('POST', '/api/swarm/rebuild/proposal', 'Propose replacement nodes for a restore',
    call('rebuild', 'propose', { body: z.object({ scope: rebuildScope }) })),
  route('POST', '/api/swarm/rebuild', 'Restore a cluster, a stack or a lost node', act('cluster.rebuild')),

  route('POST', '/create', 'Build and deploy an app (alias of POST /api/apps)', apps.create),
  route('POST', '/remove', 'Remove an app (name in the request body)', apps.removeByName),
  route('GET', '/api/apps', 'List apps', call('apps', 'list')),
  route('POST', '/api/apps', 'Build and deploy an app', apps.create),
  route('GET', '/api/apps/:app', 'Get an app with its commits and builds', apps.get),
  route('PATCH', '/api/apps/:app', 'Update the settings of an app', apps.update),
  route('DELETE', '/api/apps/:app', 'Remove an app', act('app.remove', { ...appActionOptions, ignoreBody: true })),
  route('GET', '/api/apps/:app/builds/:build', 'Get a build log', apps.getBuildLog),
  route('POST', '/api/apps/:app/deploy', 'Deploy a commit', apps.redeploy),
  route('POST', '/api/apps/:app/switch', 'Switch an app to an earlier version', apps.runVersion('app.switch')),
  route('POST', '/api/apps/:app/beside', 'Start an earlier version as a canary', apps.runVersion('app.beside')),
  route('POST', '/api/apps/:app/share', 'Set the traffic share of the canary', act('app.share', appActionOptions)),
  route('POST', '/api/apps/:app/settle', 'Promote or discard the canary', act('app.settle', appActionOptions)),
  route('PUT', '/api/git-login', 'Save credentials for a Git server',
    call('apps', 'saveLogin', { body: z.object({ url: z.string(), username: z.string(), token: z.string() }), cancelable: true })),
  route('DELETE', '/api/git-login', 'Remove the credentials for a Git server', apps.removeGitCredentials),
  route('PUT', '/api/proxy', 'Set up or update Traefik', act('app.proxy', longWaitOptions)),
  route('POST', '/api/proxy/certificates', 'Add a certificate to Traefik', act('app.addCertificate', longWaitOptions)),
  route('DELETE', '/api/proxy/certificates/:secret', 'Remove a certificate from Traefik',
    act('app.removeCertificate', { ...longWaitOptions, ignoreBody: true })),
  route('POST', '/api/swarm-registry', 'Set up the built-in registry', act('app.registry', longWaitOptions)),
]
