# This file makes the folder a workspace of its own.
# Stryker uses the repository's Vitest, which it finds in a parent folder.
autoInstallPeers: false
