// Records the mounts that had files in the last revision, but have none in this copy of the project.
import { isMap } from 'yaml'
import { seqIn, textIn } from '#shared/yaml/yamlNodes.ts'
import { isAtOrBelow } from '../../mountedFiles.ts'
import { expandVariables, type AdaptContext } from '../ruleContext.ts'
import { hasContent } from './decideBind.ts'
import type { RelativeBind } from './inspectBind.ts'

export function recordEmptiedMounts({ binds, mountRecord }: AdaptContext): void {
  for (const bind of [...binds.values()].flat()) {
    const { context, cleanTarget, projectPath } = bind
    if (bind.localPath === null && !hasContent(bind) && hadFiles(bind))
      (mountRecord.emptied[context.service ?? ''] ??= {})[expandVariables(context, cleanTarget)] = projectPath
  }
}

/** Whether the last revision sent configs, secrets or a read-only copy to the mount's target. */
export function hadFiles({ context: { stack, service }, cleanTarget }: RelativeBind): boolean {
  const { deployed } = stack
  const mount = deployed?.mounts.find((each) => each.service === service && each.target === cleanTarget)
  if (mount) return mount.readOnly && !mount.folder && deployed?.folderOf(mount.source) !== null
  return (deployed?.services.get(service ?? '') ?? [])
    .flatMap((node) => ['configs', 'secrets'].flatMap((key) => seqIn(node, key)?.items ?? []))
    .some((item) => isMap(item) && isAtOrBelow(textIn(item, 'target') ?? '', cleanTarget))
}
