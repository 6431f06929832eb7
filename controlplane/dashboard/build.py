#!/usr/bin/env python3
"""Builds the dashboard and packs its files into one blob for .incbin; a step of the CMake build.

npm ci runs only if the packages of package-lock.json are not installed yet. A blob made earlier from the same sources is
taken from the cache ($XDG_CACHE_HOME/aurora, else ~/.cache/aurora, else beside the work directory), so that not every preset
builds it again. In mode AUTO, a page that says so replaces the dashboard if packages cannot be fetched. An error in our
own sources ends the build in every mode.
"""
import argparse, fcntl, gzip, hashlib, html, os, shutil, struct, subprocess, sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT_FILES = ["index.html", "package.json", "package-lock.json", ".npmrc", "tsconfig.json", "vite.config.ts"]
TYPES = {".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
         ".svg": "image/svg+xml", ".woff2": "font/woff2", ".json": "application/json"}
CACHE_KEEPS = 20  # blobs

PAGE = """<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Aurora: no dashboard</title>
<link rel="stylesheet" href="./page.css">
</head>
<body>
<main>
<h1>This node has no dashboard</h1>
<p>%s.</p>
<p>The admin API below <code>/admin/api/v1/</code> and <code>aurora-ctl</code> do all that it does. To have it, install
Node 26 or later and npm (<code>tools/install-deps build</code>), and build again.</p>
</main>
</body>
</html>
"""
PAGE_STYLE = "main { max-width: 36rem; margin: 15vh auto; padding: 0 1rem; font: 16px/1.6 system-ui, sans-serif }\n"


class NoPackages(Exception):
    pass


def sources(root):
    found = list(ROOT_FILES)
    for directory, _, names in os.walk(os.path.join(root, "src")):
        found += [os.path.relpath(os.path.join(directory, name), root) for name in names]
    return sorted(found)


def digest_of(root, paths):
    h = hashlib.sha256()
    for path in paths:
        with open(os.path.join(root, path), "rb") as f:
            h.update(path.encode() + b"\0" + hashlib.sha256(f.read()).digest())
    return h.hexdigest()[:24]


def cache_dir(work):
    home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    for candidate in (os.path.join(home, "aurora", "dashboard"), work + "-cache"):
        try:
            os.makedirs(candidate, exist_ok=True)
            if os.access(candidate, os.W_OK):
                return candidate
        except OSError:
            continue
    sys.exit(f"dashboard: no directory to write to: {work}")


def packages(cache, npm):
    """node_modules for this lock, installed once."""
    place = os.path.join(cache, "npm-" + digest_of(HERE, ["package.json", "package-lock.json"]))
    if not os.path.exists(os.path.join(place, "installed")):
        shutil.rmtree(place, ignore_errors=True)
        os.makedirs(place)
        for name in ("package.json", "package-lock.json", ".npmrc"):
            shutil.copy(os.path.join(HERE, name), place)
        print("dashboard: npm ci, once for this package-lock.json", flush=True)
        r = subprocess.run([npm, "ci", "--silent", "--prefer-offline"], cwd=place, capture_output=True, text=True, timeout=300)
        if r.returncode != 0:
            raise NoPackages((r.stderr or r.stdout).strip().split("\n")[-1][:200])
        open(os.path.join(place, "installed"), "w").close()
    return os.path.join(place, "node_modules")


def copy_sources(work: str) -> None:
    """Makes `work` a copy of the sources, with the types and form fields that follow from the .proto files."""
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(os.path.join(HERE, "src"), os.path.join(work, "src"))
    for name in ROOT_FILES:
        shutil.copy(os.path.join(HERE, name), work)
    generate = os.path.join(HERE, "../../proto/generate.py")
    subprocess.run([sys.executable, "-B", generate, "typescript", os.path.join(work, "src")], check=True)


def run_vite(work, modules, node):
    os.symlink(modules, os.path.join(work, "node_modules"))
    # tools/lint --new checks the types.
    if subprocess.run([node, "node_modules/vite/bin/vite.js", "build", "--logLevel", "warn"], cwd=work).returncode != 0:
        sys.exit("dashboard: vite failed")
    dist, out = os.path.join(work, "dist"), {}
    for directory, _, names in os.walk(dist):
        for name in names:
            path = os.path.join(directory, name)
            with open(path, "rb") as f:
                out[os.path.relpath(path, dist)] = f.read()
    return out


def text(value):
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">I", len(data)) + data


def pack(files):
    out = b"AURDASH1" + struct.pack(">I", len(files))
    for path in sorted(files):
        data = files[path]
        small = gzip.compress(data, 9, mtime=0)
        immutable = b"\x01" if path.startswith("assets/") else b"\x00"
        out += text(path) + text(TYPES.get(os.path.splitext(path)[1], "application/octet-stream")) + immutable
        out += text(hashlib.sha256(data).hexdigest()[:32]) + text(data) + text(small if len(small) < len(data) else b"")
    return out


def built(args, cache):
    node, npm = os.environ["AURORA_NODE"], os.environ["AURORA_NPM"]
    copy_sources(args.work)
    blob = os.path.join(cache, "blob-" + digest_of(args.work, sources(args.work)) + digest_of(HERE, ["build.py"]))
    if os.path.exists(blob):
        os.utime(blob)
        with open(blob, "rb") as f:
            return f.read()
    data = pack(run_vite(args.work, packages(cache, npm), node))
    with open(blob + ".new", "wb") as f:
        f.write(data)
    os.replace(blob + ".new", blob)
    blobs = sorted((p for p in os.scandir(cache) if p.name.startswith("blob-")), key=lambda p: -p.stat().st_mtime)
    for old in blobs[CACHE_KEEPS:]:
        os.remove(old.path)
    return data


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--mode", choices=("AUTO", "ON", "OFF"), default="AUTO")
    parser.add_argument("--work", required=True)
    parser.add_argument("--out", required=True)
    parser.add_argument("--why-not", default="")
    args = parser.parse_args()
    why_not = args.why_not
    data = b""
    if not why_not:
        cache = cache_dir(args.work)
        with open(os.path.join(cache, "lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            try:
                data = built(args, cache)
            except (NoPackages, subprocess.TimeoutExpired) as e:
                if args.mode == "ON":
                    sys.exit(f"dashboard: npm ci failed: {e}")
                why_not = "its packages could not be fetched where it was built"
                print(f"dashboard: NOT BUILT, npm ci failed: {e}; the binary serves a page that says so", flush=True)
    if why_not:
        page = PAGE % html.escape(why_not[0].upper() + why_not[1:])
        data = pack({"index.html": page.encode(), "page.css": PAGE_STYLE.encode()})
    with open(args.out, "wb") as f:
        f.write(data)


if __name__ == "__main__":
    main()
