// What is hidden of a field where a variable that may be a secret was filled in.
import { expect, it } from 'vitest'
import { fieldsWithout } from './filledIn.ts'

const shown = (value: string, text: string): string | null | undefined =>
  fieldsWithout([value], [{ name: 'command', now: text, after: text, drift: false }])[0]?.after

it('a password is hidden wherever it stands', () => {
  expect(shown('s3-cret/x', 'serve --url=db://me:s3-cret/x@db')).toBe('serve --url=db://me:••••••@db')
  expect(shown('postgres', 'serve -ppostgres "postgres"')).toBe('serve -p•••••• "••••••"')
})

it('one that is a mere word leaves longer words and paths readable', () => {
  expect(shown('postgres', '/var/lib/postgresql/data postgres-data /etc/postgres')).toBe(
    '/var/lib/postgresql/data postgres-data /etc/postgres',
  )
})
