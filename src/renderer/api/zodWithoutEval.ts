// The renderer imports this module in place of `zod` (see the alias in electron.vite.config.ts). It stops
// zod from compiling schemas with `new Function`, which the content security policy forbids. Setting this
// option in the entry point could be too late, because code splitting does not preserve import order.
import { z } from 'zod/v4'

z.config({ jitless: true })

export * from 'zod/v4'
