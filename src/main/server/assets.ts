// Serves the renderer's build output from a fixed table of files. A request path is only used as a key in
// that table, which prevents path traversal.
import { readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'
import { relativePosixPath } from '#core/platform/paths.ts'

export interface Asset {
  readonly body: Buffer
  readonly headers: Readonly<Record<string, string>>
}

/** Returns the file at a path, falling back to index.html. Returns null for a missing file under /assets/. */
export type Assets = (path: string) => Asset | null

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json; charset=utf-8',
  '.map': 'application/json; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
  '.woff': 'font/woff',
  '.webmanifest': 'application/manifest+json',
}

/**
 * Indexes the renderer's build folder and throws if it has no index.html. By default, the files are loaded
 * into memory, so the browser host keeps working while an upgrade replaces them. If `lazy` is set, each
 * request reads its file from disk.
 */
export function loadAssets(folder: string, { lazy = false } = {}): Assets {
  const files = new Map<string, () => Asset>()
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = join(entry.parentPath, entry.name)
    const path = `/${relativePosixPath(folder, file)}`
    const body = lazy ? null : readFileSync(file)
    files.set(path, () => assetOf(path, body ?? readFileSync(file)))
  }
  const page = files.get('/index.html')
  if (page === undefined) throw new Error(`${folder} does not contain index.html.`)
  return (path) => {
    const file = files.get(path)
    if (file !== undefined) return file()
    // Paths outside /assets/ are handled by the client-side router.
    return path.startsWith('/assets/') ? null : page()
  }
}

/**
 * Blocks external resources, inline scripts and eval. Inline styles are allowed, because Mantine writes its
 * colors to a style element.
 */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data:",
  "font-src 'self' data:",
  "connect-src 'self'",
  "worker-src 'self'",
  "manifest-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

/** Sent with every page and asset, by both the desktop app and the browser host. */
const securityHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': contentSecurityPolicy,
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'permissions-policy':
    'camera=(), microphone=(), geolocation=(), payment=(), usb=(), clipboard-write=(self)',
}

function assetOf(path: string, body: Buffer): Asset {
  // The names of the files in /assets/ contain a content hash, so browsers can cache them forever.
  const hasContentHash = path.startsWith('/assets/')
  return {
    body,
    headers: {
      ...securityHeaders,
      'content-type': contentTypes[extname(path)] ?? 'application/octet-stream',
      'cache-control': hasContentHash ? 'public, max-age=31536000, immutable' : 'no-cache',
    },
  }
}
