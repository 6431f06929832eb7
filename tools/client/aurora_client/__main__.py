"""Agents run this file by its path. With `python -m`, a project could replace the package by a folder of its own."""

import sys
from pathlib import Path

if __name__ == "__main__":
    sys.path.append(str(Path(__file__).resolve().parent.parent))
    from aurora_client.cli import main

    sys.exit(main())
