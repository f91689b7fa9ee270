//! Identifies this machine as a failure domain: its members fail together.

use base::ids::Hash;

/// The same number for all processes that share a kernel, containers included. `name` overrides this.
pub fn domain(name: Option<&str>) -> u64 {
    let identity = match name {
        Some(name) => format!("name {name}"),
        None => running_system(),
    };
    let mut first = [0; 8];
    first.copy_from_slice(&Hash::of(identity.as_bytes()).as_bytes()[..8]);
    // 0 means unknown.
    u64::from_le_bytes(first).max(1)
}

fn running_system() -> String {
    // Copies of a virtual machine have the same /etc/machine-id.
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    match boot.trim() {
        "" => format!("host {}", relay::os::host_name()),
        boot => format!("boot {boot}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_makes_a_machine_and_no_name_is_this_one() {
        assert_eq!(domain(None), domain(None));
        assert_eq!(domain(Some("rack 1")), domain(Some("rack 1")));
        assert_ne!(domain(Some("rack 1")), domain(Some("rack 2")));
        assert_ne!(domain(Some("rack 1")), domain(None));
    }
}
