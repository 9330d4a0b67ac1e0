version: "3.8"
services:
