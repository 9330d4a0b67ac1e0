import type { ActionPreview } from '#shared/state/operation.ts'

export const preview = (overrides: Partial<ActionPreview> = {}): ActionPreview => ({
  title: 'Do it?',
  intro: '',
  consequences: [{ tone: 'warn', text: 'Something follows.', detail: '' }],
  commands: ['docker swarm …'],
  confirm: 'Do it',
  destructive: false,
  typedName: null,
  note: null,
  asOf: '2026-01-01T10:00:00.000Z',
  ...overrides,
})
