version: "3.8"
services:
  windows:
    image: mcr.microsoft.com/windows/nanoserver
    isolation: hyperv
    volumes:
      - type: npipe
        source: \\.\pipe\docker_engine
        target: \\.\pipe\docker_engine
      - C:\data:C:\data
      - 'C:\ro:C:\ro:ro'
