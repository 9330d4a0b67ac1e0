// Reads and changes the files of tasks, volumes and host folders.
import type { Core } from '#core/core.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { createFileLocations } from './fileLocations.ts'
import { filesHandlers } from './handlers.ts'
import { Uploads } from './uploads.ts'

export function createFilesFeature(core: Core, logins: RegistryAuthProvider) {
  const { store, clusters, work } = core
  const uploads = new Uploads()
  const locations = createFileLocations(core, logins)
  work.signal.addEventListener('abort', () => {
    uploads.close()
    // Quitting does not wait for this, because the containers also remove themselves.
    void locations.close()
  })
  return { handlers: { files: filesHandlers({ clusters, locations, uploads, audit: store.audit, work }) } }
}
