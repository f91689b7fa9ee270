//! How much more memory a reader can take before the kernel kills a process. Kubernetes would then end the whole container.

use std::path::Path;

/// The least that the machine, or one of this process's control groups, has left. `None` if the kernel does not say.
pub fn bytes() -> Option<u64> {
    from_files(|path| std::fs::read_to_string(path).unwrap_or_default())
}

fn from_files(read: impl Fn(&Path) -> String) -> Option<u64> {
    let machine = read(Path::new("/proc/meminfo"));
    let kilobytes =
        number_after(&machine, "MemAvailable:")? + number_after(&machine, "SwapFree:").unwrap_or(0);
    let mut free = kilobytes << 10;

    let groups = read(Path::new("/proc/self/cgroup"));
    let own_group = groups.lines().find_map(|line| line.strip_prefix("0::/")).unwrap_or_default();
    for group in Path::new(own_group).ancestors() {
        let folder = Path::new("/sys/fs/cgroup").join(group);
        let Ok(limit) = read(&folder.join("memory.max")).trim().parse::<u64>() else { continue };

        // `memory.current` includes cached files, which the kernel frees when it has to.
        let usage = read(&folder.join("memory.stat"));
        let used: u64 = ["anon ", "shmem "].iter().filter_map(|kind| number_after(&usage, kind)).sum();
        free = free.min(limit.saturating_sub(used));
    }
    Some(free)
}

/// The number in the line that begins with `label`.
pub fn number_after(text: &str, label: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tightest_limit_decides() {
        for (group, limited, expected) in [
            ("/", "elsewhere/", 9 << 10),
            ("/", "", 3000),
            ("/system.slice/wordraft.service", "system.slice/", 3000),
        ] {
            let folder = format!("/sys/fs/cgroup/{limited}");
            let read = |path: &Path| match path.to_str().unwrap().trim_start_matches(&folder) {
                "/proc/meminfo" => "MemTotal:  20 kB\nMemAvailable:   8 kB\nSwapFree: 1 kB\n".to_owned(),
                "/proc/self/cgroup" => format!("0::{group}\n"),
                "memory.max" => "5000\n".to_owned(),
                "memory.stat" => "anon 1500\nfile 3400\nshmem 500\nanon_thp 0\n".to_owned(),
                _ => "max\n".to_owned(),
            };
            assert_eq!(from_files(read), Some(expected), "{group}");
        }
    }
}
