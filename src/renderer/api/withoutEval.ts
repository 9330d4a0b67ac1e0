// The renderer's `zod` alias (see electron.vite.config.ts). It disables schema compilation with `new Function`, which
// violates the content security policy. An alias is needed because code splitting does not preserve import order.
import { z } from 'zod/v4'

z.config({ jitless: true })

export * from 'zod/v4'
