import { expect, it } from 'vitest'
import { maskFields } from './maskVariables.ts'

const shown = (value: string, text: string): string | null | undefined =>
  maskFields([value], [{ name: 'command', now: text, after: text, drift: false }])[0]?.after

it('masks every occurrence of a password', () => {
  expect(shown('s3-cret/x', 'serve --url=db://me:s3-cret/x@db')).toBe('serve --url=db://me:••••••@db')
  expect(shown('postgres', 'serve -ppostgres "postgres"')).toBe('serve -p•••••• "••••••"')
})

it('does not mask a plain-word password inside longer words or paths', () => {
  expect(shown('postgres', '/var/lib/postgresql/data postgres-data /etc/postgres')).toBe(
    '/var/lib/postgresql/data postgres-data /etc/postgres',
  )
})

it('masks a secret whose braces are escaped for Swarm', () => {
  expect(shown('hun{{ter2', 'db://hun{{"{{"}}ter2@db')).not.toMatch(/hun|ter2/)
})
