import { clientOf } from '../storage/volumeMigrationFixture.ts'
import type { LabApp } from '../lab/labApp.ts'

export const KEPT = 7

/** Adds the rule that “Set up backups” creates, with a schedule that does not start it. Returns its ID. */
export async function addDefaultRule(lab: LabApp, destination: string): Promise<string> {
  const { id } = await clientOf(lab).automation.add({
    connectionId: lab.connectionId,
    name: 'Back up all data',
    on: true,
    when: { kind: 'schedule', words: '0 3 29 2 *', cron: '0 3 29 2 *', timeZone: 'UTC' },
    actions: [
      {
        kind: 'backup.create',
        sources: [],
        hostFolders: true,
        destination,
        meanwhile: 'run',
        secretValues: true,
        images: true,
        keep: { copies: KEPT, days: 0 },
        testEveryDays: 7,
        testVolumes: true,
      },
    ],
  })
  return id
}
