# This file makes the folder a workspace of its own.
packages: []
