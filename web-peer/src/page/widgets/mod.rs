//! Controls and markup that several views use.

pub mod analysis_form;
pub mod bar_table;
pub mod copyable;
pub mod delay;
pub mod export;
pub mod hiding_form;
pub mod lazy;
pub mod markup;
pub mod popover;
pub mod qr;
pub mod rules_form;
pub mod settings;
pub mod text_checkboxes;
pub mod typing;
pub mod view_link;
pub mod word_list_file;
pub mod work;
