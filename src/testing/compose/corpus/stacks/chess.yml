# Version 3.1, the first with secrets.
version: '3.1'
services:
  board: {image: "chess/board:1", ports: ["7700:7700"]}
  ratings: {image: "chess/ratings:1", secrets: [federation]}
secrets:
  federation: {file: files/token}
