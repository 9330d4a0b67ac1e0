// The only bridge between a page and the main process. It forwards RPC messages without parsing them.
import { contextBridge, ipcRenderer, webUtils, type IpcRendererEvent } from 'electron'

type Listener = (session: string, text: string) => void

const listen = (channel: string, listener: Listener): (() => void) => {
  const forward = (_event: IpcRendererEvent, session: string, text: string): void => listener(session, text)
  ipcRenderer.on(channel, forward)
  return () => {
    ipcRenderer.off(channel, forward)
  }
}

contextBridge.exposeInMainWorld('swarmdeckWire', {
  send: (session: string, frame: string) => ipcRenderer.send('swarmdeck:frame', session, frame),
  onFrame: (listener: Listener) => listen('swarmdeck:frame', listener),
  onClosed: (listener: Listener) => listen('swarmdeck:closed', listener),
  getPath: (file: File) => webUtils.getPathForFile(file),
})

// The first access to storage waits for the main process. Do it now, before the main process loads the backend.
void [localStorage.length, sessionStorage.length]
