// Test factories for a swarm that has lost its quorum.
import type { ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'

export const manager = (overrides: Partial<ManagerDiagnosis> = {}): ManagerDiagnosis => ({
  nodeId: 'n1',
  name: 'node1',
  address: '10.20.0.11:2377',
  state: 'connected',
  detail: 'It is waiting for the other managers.',
  error: null,
  ...overrides,
})

export const recovery = (overrides: Partial<Recovery> = {}): Recovery => ({
  swarmId: 'kx2m9v7q1t4wabcdefghijklm',
  quorum: false,
  managers: [
    manager(),
    manager({
      nodeId: 'n2',
      name: 'node2',
      address: '10.20.0.12:2377',
      state: 'engineDown',
      detail: 'The server responds, but Docker does not.',
      error: { code: 'docker.notRunning', message: 'Docker is not running.', hint: '', retryable: true },
    }),
    manager({
      nodeId: 'n3',
      name: 'node3',
      address: '10.20.0.13:2377',
      state: 'unreachable',
      detail: 'The server is not responding.',
    }),
  ],
  needed: 2,
  up: 1,
  steps: [
    {
      kind: 'start',
      title: 'Start the engine on node2',
      detail: 'With it 2 of 3 managers are up, and nothing is lost.',
      manager: 1,
      commands: ['sudo systemctl start docker'],
    },
    {
      kind: 'restore',
      title: 'Restore a backup',
      detail: 'Use this if the managers are permanently lost.',
      manager: null,
      commands: [],
    },
    {
      kind: 'force',
      title: 'Force a new cluster on node1',
      detail: 'It becomes the only manager, with its current state.',
      manager: 0,
      commands: ['docker swarm init --force-new-cluster'],
    },
  ],
  asOf: '2026-01-01T10:00:00.000Z',
  ...overrides,
})
