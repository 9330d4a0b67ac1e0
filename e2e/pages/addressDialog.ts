// The dialog for adding or editing a connection.
import { type Locator, expect } from '@playwright/test'

const authLabels = {
  key: 'Private key file',
  password: 'Password',
} as const

export interface SshHost {
  readonly host: string
  readonly port?: number | string
  readonly user: string
  readonly login?: keyof typeof authLabels
  readonly keyPath?: string
  /** The password, or the key's passphrase. */
  readonly secret?: string
}

export interface SshForm extends SshHost {
  readonly name?: string
  readonly jump?: readonly SshHost[]
}

export interface TlsForm {
  readonly name?: string
  readonly host: string
  readonly port: number | string
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export class AddressDialog {
  readonly root: Locator

  constructor(root: Locator) {
    this.root = root
  }

  field(label: string): Locator {
    return this.root.getByLabel(label, { exact: true })
  }

  async ssh(form: SshForm): Promise<void> {
    if (form.name !== undefined) await this.field('Name').fill(form.name)
    await this.#fillHost(this.root.getByRole('group').first(), form)
    for (const [index, hop] of (form.jump ?? []).entries()) {
      await this.root.getByRole('button', { name: 'Add a jump host' }).click()
      await this.#fillHost(this.root.getByRole('group', { name: `Jump host ${index + 1}` }), hop)
    }
  }

  async local(socket: string, name?: string): Promise<void> {
    if (name !== undefined) await this.field('Name').fill(name)
    await this.#selectType('Local socket')
    await this.field('Socket').fill(socket)
  }

  async tls({ name, host, port, ca, cert, key }: TlsForm): Promise<void> {
    if (name !== undefined) await this.field('Name').fill(name)
    await this.#selectType('TCP with TLS')
    await this.field('Host').fill(host)
    await this.field('Port').fill(String(port))
    await this.field('CA file').fill(ca)
    await this.field('Client certificate file (optional)').fill(cert)
    await this.field('Client key file (optional)').fill(key)
  }

  /** Tests the connection without saving it. */
  async test(): Promise<void> {
    await this.root.getByRole('button', { name: 'Test' }).click()
  }

  async add(): Promise<void> {
    await this.root.getByRole('button', { name: 'Add cluster' }).click()
  }

  async save(): Promise<void> {
    await this.root.getByRole('button', { name: 'Save changes' }).click()
    await expect(this.root).toBeHidden()
  }

  get successMessage(): Locator {
    return this.root.locator('[role=status][data-status=ok]')
  }

  get error(): Locator {
    return this.root.getByRole('alert')
  }

  async #selectType(type: string): Promise<void> {
    await this.root
      .getByRole('radiogroup', { name: 'Connection type' })
      .getByText(type, { exact: true })
      .click()
  }

  async #fillHost(group: Locator, server: SshHost): Promise<void> {
    const field = (label: string) => group.getByLabel(label, { exact: true })
    await field('Host').fill(server.host)
    if (server.port !== undefined) await field('Port').fill(String(server.port))
    await field('Login').fill(server.user)
    const authMethod = server.login ?? (server.keyPath === undefined ? undefined : 'key')
    if (authMethod !== undefined) {
      await group.getByRole('combobox', { name: 'Log in with' }).click()
      await group.page().getByRole('option', { name: authLabels[authMethod], exact: true }).click()
    }
    if (server.keyPath !== undefined) {
      await group.getByLabel('Private key file', { exact: true }).fill(server.keyPath)
    }
    if (server.secret !== undefined) {
      await field(authMethod === 'password' ? 'Password' : 'Passphrase (if the key has one)').fill(
        server.secret,
      )
    }
  }
}
