import { expect, test } from 'vitest'
import { mayBeSecret, maskSecrets } from './mayBeSecret.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')

test('detects a secret in a value regardless of the variable name', () => {
  const secret = [
    'postgres://app:hunter2@db:5432/app',
    '"postgres://app:hunter2@db:5432/app"',
    "'postgres://app:hunter2@db:5432/app'",
    'redis://:hunter2@cache:6379/0',
    'postgres://app:hun/t@er2@db/app',
    'amqp://q1:5672,amqp://a:hunter2@q2',
    'mongodb://a:hunter2@m1:27017,m2:27017/shop?replicaSet=rs0',
    'https://0123456789abcdef0123456789abcdef@errors.example.com/1',
    'app:hunter2@tcp(db:3306)/shop',
    'jdbc:oracle:thin:scott/tiger@//db:1521/shop',
    'jdbc:postgresql://db/app?user=a&password=hunter2',
    'jdbc:sqlserver://db:1433;user=sa;password=hunter2;',
    'Server=db;User Id=sa;Password=hunter2',
    'Server=db;Uid=sa;Pwd="hunter2;"',
    'host=db user=app password=hunter2 sslmode=disable',
    'DefaultEndpointsProtocol=https;AccountName=a;AccountKey=aGVsbG8=;EndpointSuffix=core.windows.net',
    'Endpoint=sb://a.example.com/;SharedAccessKeyName=all;SharedAccessKey=aGVsbG8=',
    'https://store.example.com/a?sv=2024&sig=aGVsbG8%3D',
    '--user a --password hunter2',
    '--dsn=postgres://app:hunter2@db/app --verbose',
    '-Dspring.datasource.password=hunter2 -Xmx512m',
    'redis-server --requirepass hunter2',
    '{"user": "a", "password": "hunter2"}',
    '{"db": {"clientSecret":"hunter2"}}',
    String.raw`{\"api_key\": \"hunter2\"}`,
    '{"auths":{"registry.example.com":{"auth":"YTpodW50ZXIy"}}}',
    'Authorization: Basic YTpodW50ZXIy',
    'Basic YTpodW50ZXIyMTIz',
    'admin:$apr1$x7Zq$M0kR',
    'admin:$$2y$$05$$abc',
    '-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaA\n-----END OPENSSH PRIVATE KEY-----',
    '-----BEGIN PGP PRIVATE KEY BLOCK-----\nlQOYBF',
    'ghp_0123456789abcdefABCDEF',
    base64('a:hunter2'),
    base64('{"type":"service_account","private_key":"hunter2"}'),
    base64('-----BEGIN EC PRIVATE KEY-----\nMHcCAQEE'),
  ]
  expect(secret.filter((value) => !mayBeSecret('VALUE', value))).toEqual([])
})

test('ordinary values stay readable', () => {
  const ordinary = [
    'http://web:8080/@vite/client',
    'http://a:80,http://b:81/x@y',
    'http://[::1]:80/',
    'https://user@example.com',
    'ssh://git@example.com:22/shop.git',
    'mailto:ops@example.com',
    'Shop <shop@example.com>',
    'registry.example.com:5000/web:1.0@sha256:0123456789abcdef',
    'postgres://app:${DB_PASSWORD}@db/app',
    '--password-file /run/secrets/db',
    'redis-server --requirepass $REDIS_PASSWORD',
    'sh -c "exec app --password=$$(cat /run/secrets/db)"',
    'password=/run/secrets/db',
    '{"password": null, "token": ""}',
    'max_tokens=4096&tokenizer=bpe',
    '*.local;bypass=10.0.0.0/8',
    'a token of the game',
    'production',
    'America/Argentina/Buenos_Aires',
    'OHLCTickerConfig',
    '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----',
    base64('a plain sentence'),
  ]
  expect(ordinary.filter((value) => mayBeSecret('VALUE', value))).toEqual([])
})

test('detects a secret by its name, unless the value is a boolean', () => {
  expect(['DB_PASSWORD', 'JWT_SECRET', 'APP_KEY', 'AUTHORIZATION'].every((name) => mayBeSecret(name))).toBe(
    true,
  )
  expect(
    ['AUTHOR', 'AUTHORITY', 'COMPASS_URL', 'PASSENGER_PORT', 'DB_PASSWORD_FILE'].filter((name) =>
      mayBeSecret(name, 'x'),
    ),
  ).toEqual([])
  expect(mayBeSecret('AUTH_ENABLED', 'true')).toBe(false)
  expect(mayBeSecret('PASSWORD', '12')).toBe(true)
})

test('masks only the secrets in a command line', () => {
  expect(maskSecrets('app --dsn=postgres://a:hunter2@db/x --token hunter2 --port 80')).toBe(
    'app --dsn=•••••• --token •••••• --port 80',
  )
  expect(maskSecrets('app postgres://a:hunter2@db/x')).toBe('app postgres://a:••••••@db/x')
})

test('masks large texts quickly', () => {
  const started = performance.now()
  for (const part of ['a', 'a-', 'a:', '"', 'a b ', '--pass', 'a@', '://a:'])
    maskSecrets(part.repeat(200_000 / part.length))
  expect(performance.now() - started).toBeLessThan(2000)
})
